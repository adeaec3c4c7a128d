/** Runs the nodes of one machine, each in a child process. */
import type { ChildProcess } from 'node:child_process';
import { span } from '@seriatim/protocol/words';
import { redirectStandardError, standardError } from '../../runtime/line-output.ts';
import { type Logger, openLog } from '../../runtime/log.ts';
import { type NodeConfig, validate } from '../config/config.ts';
import { forkWithLog, LOG_VARIABLE, type SharedLog } from './fork-with-log.ts';
import { type NodeOutput, programOutput } from './output.ts';

const PROGRAM = '../../../bin/seriatim-node.js';
/** Gives a child its configuration, as JSON. */
const CONFIG_VARIABLE = 'SERIATIM_SUPERVISED_NODE';
/** The pause before a restart doubles, until the node has run for longer than the longest pause. */
const RESTART_MILLISECONDS_MIN = 1_000;
const RESTART_MILLISECONDS_MAX = 60_000;
/** A node that outlives its `shutdownMilliseconds` by this much hangs, and is killed. */
const KILL_MILLISECONDS = 1_000;
const LOG: SharedLog = { descriptor: 2, write: (line) => standardError.write(line) };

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
  // A supervisor of an earlier release may start this program. It passes its log as stderr.
  redirectStandardError(Number(process.env[LOG_VARIABLE] ?? LOG.descriptor));
  const stop = (): void => void process.kill(process.pid, 'SIGTERM');
  if (process.connected) process.once('disconnect', stop);
  else stop();
  return validate(JSON.parse(text));
}

/** The output of a child. The supervisor writes the last line, after its own line in the log. */
export const supervisedOutput: NodeOutput = {
  ...programOutput,
  fail: (reason) => (process.connected ? process.send?.(reason) : programOutput.fail(reason)),
};

/** A node's process. It is started again after a crash, but not after a clean stop. */
class SupervisedNode {
  readonly #config: NodeConfig;
  readonly #log: Logger;
  #child: ChildProcess | null = null;
  #restart: NodeJS.Timeout | undefined;
  #pauseMilliseconds = RESTART_MILLISECONDS_MIN;
  #stopping = false;
  /** Why the newest process ended, if it could say so. */
  #reason: string | undefined;

  constructor(config: NodeConfig) {
    this.#config = config;
    this.#log = openLog(config.logLevel, config.nodeId);
  }

  start(): void {
    if (this.#child !== null || this.#stopping) return;
    clearTimeout(this.#restart);
    this.#reason = undefined;
    const startedAt = performance.now();
    const variables = { [CONFIG_VARIABLE]: JSON.stringify(this.#config) };
    this.#child = forkWithLog(new URL(PROGRAM, import.meta.url), variables, LOG)
      .on('error', (error) => this.#log.error({ err: error }, "the node's process can't be controlled"))
      .on('message', (reason) => {
        this.#reason = String(reason);
      })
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
    const reason = this.#reason ?? `node ${this.#config.nodeId} ended with ${signal ?? `exit code ${code}`}`;
    if (this.#stopping) {
      this.#log.error({ code, signal }, 'the node did not stop cleanly');
      programOutput.fail(reason);
      process.exitCode = 1;
      return;
    }
    const pauseMilliseconds =
      ranMilliseconds > RESTART_MILLISECONDS_MAX ? RESTART_MILLISECONDS_MIN : this.#pauseMilliseconds;
    this.#log.error({ code, signal, pauseMilliseconds }, 'the node crashed; it starts again after a pause');
    programOutput.fail(`${reason}. The next attempt is in ${span(pauseMilliseconds)}`);
    this.#restart = setTimeout(() => this.start(), pauseMilliseconds);
    this.#pauseMilliseconds = Math.min(2 * pauseMilliseconds, RESTART_MILLISECONDS_MAX);
  }
}
