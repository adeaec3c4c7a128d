/**
 * The program `seriatim-node`: runs a node until a signal or a fault ends it, or shows and restores
 * the data of a stopped node.
 */

import { FEATURE_LEVEL } from '../../meta/levels.ts';
import { COMMIT } from '../../runtime/commit.ts';
import { guardStandardStreams } from '../../runtime/line-output.ts';
import type { Logger } from '../../runtime/log.ts';
import { RealClock } from '../../runtime/real-clock.ts';
import { VERSION } from '../../runtime/version.ts';
import { loadConfig, type NodeConfig } from '../config/config.ts';
import { ConfigError } from '../config/config-error.ts';
import { machineNodes } from '../config/machine-nodes.ts';
import { NodeRemoved } from '../known-members.ts';
import { type RunningNode, startNode } from '../start.ts';
import type { NodeOptions } from '../wiring.ts';
import { dump } from './dump.ts';
import { dropNeedlessTraces, failureReason } from './failure-reason.ts';
import { BUG_EVENT, type NodeOutput, programOutput } from './output.ts';
import { restore } from './restore.ts';
import { attachToSupervisor, supervise, supervisedOutput } from './supervisor.ts';

const EXIT_FAILED = 1;
const EXIT_USAGE = 2;

const PROGRAM = `seriatim-node ${VERSION} (feature level ${FEATURE_LEVEL})`;
const USAGE = `${PROGRAM}
  seriatim-node --config FILE [--node-id N] [--data-directory DIR] …   runs a node
  seriatim-node --config FILE --processes N                            runs N nodes on this machine
  seriatim-node dump --journal|--segments|--image DIR                  shows the files of a stopped node
  seriatim-node restore-set-aside DIR [NUMBER]                         uses data again that a node set aside
Every setting has a flag (--listen-client) and a variable (SERIATIM_LISTEN_CLIENT); a flag overrides the variable, and the variable overrides the file.
Sizes and times take units: 512MiB, 30s.
All settings are listed in docs/reference/settings.md in Seriatim's repository.
`;

/** Runs the program with the arguments behind its name. */
export async function main(args: readonly string[]): Promise<void> {
  if (args.includes('--help') || args.includes('-h')) {
    process.stdout.write(USAGE);
    return;
  }
  if (args[0] === '--version') {
    process.stdout.write(`${PROGRAM}\n`);
    return;
  }
  if (args[0] === 'dump') {
    process.exitCode = await dump(args.slice(1));
    return;
  }
  if (args[0] === 'restore-set-aside') {
    process.exitCode = await restore(args.slice(1));
    return;
  }
  guardStandardStreams();
  try {
    const supervised = attachToSupervisor();
    if (supervised === null) await serveNode(args, programOutput);
    else await run(supervised, supervisedOutput);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    programOutput.fail(error.message);
    process.exitCode = EXIT_USAGE;
  }
}

/**
 * Makes this process the node that the flags and the environment describe, and resolves when the
 * node serves. Rejects with a {@link ConfigError}. Any other failure ends the process.
 */
export async function serveNode(flags: readonly string[], output: NodeOutput): Promise<void> {
  guardStandardStreams();
  const config = loadConfig({ arguments: flags, environment: process.env, onWarning: output.warn });
  const nodes = machineNodes(config);
  if (config.processes === undefined) await run(config, output);
  else supervise(nodes);
}

/** What differs for a test node. */
interface RunOptions {
  readonly start?: (options: NodeOptions) => Promise<RunningNode>;
  /** Stops the node, as SIGTERM does. */
  readonly ended?: AbortSignal;
}

/** Runs one node in this process, and resolves when it serves. The node's end ends the process. */
export async function run(
  config: NodeConfig,
  output: NodeOutput,
  { start = startNode, ended }: RunOptions = {},
): Promise<void> {
  const log = output.openLog(config);
  log.info({ config, version: VERSION, commit: COMMIT, pid: process.pid }, 'starting');
  let running: RunningNode | null = null;
  const fail = (error: Error, event: string, prefix = ''): never => {
    log.fatal({ err: error }, event);
    const outcome = running === null ? "can't start" : 'stopped';
    output.fail(`node ${config.nodeId} ${outcome}: ${prefix}${failureReason(error, config, output.flagOf)}`);
    process.exit(EXIT_FAILED);
  };
  const failForBug = (thrown: unknown): never => fail(asError(thrown), BUG_EVENT, 'a bug: ');
  process.on('uncaughtException', failForBug);
  process.on('unhandledRejection', failForBug);
  const starting = new AbortController();
  let stopping = false;
  const stop = (reason: string): void => {
    if (stopping) return;
    stopping = true;
    log.info({ reason }, 'stopping');
    // End the process by force if stopping takes too long. A node must not outlive the time that it
    // promised.
    setTimeout(
      () => fail(new Error('stopping took too long'), 'the process ends'),
      config.shutdownMilliseconds,
    ).unref();
    starting.abort();
    if (running !== null) void finish(running, log);
  };
  process.on('SIGTERM', stop);
  process.on('SIGINT', stop);
  ended?.addEventListener('abort', () => stop('the test has ended'));
  try {
    running = await start({
      config,
      log,
      clock: new RealClock(),
      onFault: (error) =>
        error instanceof NodeRemoved ? stop(error.message) : fail(error, 'a fault: the node stops'),
      signal: starting.signal,
    });
    if (stopping) await finish(running, log);
  } catch (thrown) {
    const error = asError(thrown);
    dropNeedlessTraces(error, config);
    if (!stopping) fail(error, 'the start failed');
    log.info('stopped before it had started');
    process.exit(0);
  }
}

async function finish(running: RunningNode, log: Logger): Promise<void> {
  await running.stop();
  log.info('stopped');
  process.exit(0);
}

const asError = (value: unknown): Error => (value instanceof Error ? value : new Error(String(value)));
