/** Runs the nodes of one machine, each in a child process. */
import { type ChildProcess, fork } from 'node:child_process';
import { type Logger, openLog } from '../../runtime/log.ts';
import { type NodeConfig, validate } from '../config/config.ts';

const PROGRAM = '../../../bin/seriatim-node.js';
/** Gives a child its configuration, as JSON. */
const CONFIG_VARIABLE = 'SERIATIM_SUPERVISED_NODE';
/** The pause before a restart doubles, until the node has run for longer than the longest pause. */
const RESTART_MILLISECONDS_MIN = 1_000;
const RESTART_MILLISECONDS_MAX = 60_000;
/** A node that outlives its `shutdownMilliseconds` by this much hangs, and is killed. */
const KILL_MILLISECONDS = 1_000;

/** Starts the nodes. The process ends when all have stopped, with exit code 1 if a stop failed. */
export function supervise(configs: readonly NodeConfig[]): void {
  const nodes = configs.map((config) => new SupervisedNode(config));
  for (const node of nodes) node.start();
  process.on('SIGUSR2', () => {
    for (const node of nodes) node.start();
  });
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.on(signal, () => {
      for (const node of nodes) node.stop(signal);
    });
  }
}

/**
 * In a child of {@link supervise}: gives the configuration, and makes the node stop when its
 * supervisor is gone. Gives null in any other process.
 */
export function attachToSupervisor(): NodeConfig | null {
  const text = process.env[CONFIG_VARIABLE];
  if (text === undefined) return null;
  const stop = (): void => void process.kill(process.pid, 'SIGTERM');
  if (process.connected) process.once('disconnect', stop);
  else stop();
  return validate(JSON.parse(text));
}

/** A node's process. It is started again after a crash, but not after a clean stop. */
class SupervisedNode {
  readonly #config: NodeConfig;
  readonly #log: Logger;
  #child: ChildProcess | null = null;
  #restart: NodeJS.Timeout | undefined;
  #pauseMilliseconds = RESTART_MILLISECONDS_MIN;
  #stopping = false;

  constructor(config: NodeConfig) {
    this.#config = config;
    this.#log = openLog(config.logLevel, config.nodeId);
  }

  start(): void {
    if (this.#child !== null || this.#stopping) return;
    clearTimeout(this.#restart);
    const startedAt = performance.now();
    const env = { ...process.env, [CONFIG_VARIABLE]: JSON.stringify(this.#config) };
    this.#child = fork(new URL(PROGRAM, import.meta.url), [], { env })
      .on('error', (error) => this.#log.error({ err: error }, "the node's process can't be controlled"))
      .on('close', (code, signal) => this.#ended(code, signal, performance.now() - startedAt));
  }

  stop(signal: NodeJS.Signals): void {
    this.#stopping = true;
    clearTimeout(this.#restart);
    this.#child?.kill(signal);
    const milliseconds = this.#config.shutdownMilliseconds + KILL_MILLISECONDS;
    setTimeout(() => this.#child?.kill('SIGKILL'), milliseconds).unref();
  }

  #ended(code: number | null, signal: NodeJS.Signals | null, ranMilliseconds: number): void {
    this.#child = null;
    // These signals end a node that is still loading its code.
    if (code === 0 || signal === 'SIGTERM' || signal === 'SIGINT') return;
    if (this.#stopping) {
      this.#log.error({ code, signal }, 'the node did not stop cleanly');
      process.exitCode = 1;
      return;
    }
    const pauseMilliseconds =
      ranMilliseconds > RESTART_MILLISECONDS_MAX ? RESTART_MILLISECONDS_MIN : this.#pauseMilliseconds;
    this.#log.error({ code, signal, pauseMilliseconds }, 'the node crashed; it starts again after a pause');
    this.#restart = setTimeout(() => this.start(), pauseMilliseconds);
    this.#pauseMilliseconds = Math.min(2 * pauseMilliseconds, RESTART_MILLISECONDS_MAX);
  }
}
