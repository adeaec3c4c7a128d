/**
 * The program `seriatim-node`: runs a node until a signal or a fault ends it, or shows and restores
 * the data of a stopped node.
 */

import { FEATURE_LEVEL } from '../../meta/model.ts';
import { type Logger, openLog } from '../../runtime/log.ts';
import { RealClock } from '../../runtime/real-clock.ts';
import { VERSION } from '../../runtime/version.ts';
import { ConfigError, loadConfig, type NodeConfig } from '../config/config.ts';
import { machineNodes } from '../config/machine-nodes.ts';
import { NodeRemoved } from '../known-members.ts';
import { type RunningNode, startNode } from '../start.ts';
import { dump } from './dump.ts';
import { restore } from './restore.ts';
import { attachToSupervisor, supervise } from './supervisor.ts';

const EXIT_FAILED = 1;
const EXIT_USAGE = 2;

const PROGRAM = `seriatim-node ${VERSION} (feature level ${FEATURE_LEVEL})`;
const USAGE = `${PROGRAM}
  seriatim-node --config FILE [--node-id N] [--data-directory DIR] …   runs a node
  seriatim-node --config FILE --processes N                            runs N nodes on this machine
  seriatim-node dump --journal|--segments|--image DIR                  shows the files of a stopped node
  seriatim-node restore-set-aside DIR [NUMBER]                         uses data again that a node set aside
Every setting has a flag (--listen-client) and a variable (SERIATIM_LISTEN_CLIENT); a flag overrides the variable, and the variable overrides the file.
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
  let config: NodeConfig;
  try {
    config = attachToSupervisor() ?? loadConfig({ arguments: args, environment: process.env });
    const nodes = machineNodes(config);
    if (config.processes !== undefined) return supervise(nodes);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    process.stderr.write(`seriatim-node: ${error.message}\n`);
    process.exitCode = EXIT_USAGE;
    return;
  }
  await run(config);
}

async function run(config: NodeConfig): Promise<void> {
  const log = openLog(config.logLevel, config.nodeId);
  log.info({ config, version: VERSION, pid: process.pid }, 'starting');
  const fail = failOnce(log);
  process.on('uncaughtException', (error) => fail(error, 'a bug: the process ends'));
  process.on('unhandledRejection', (reason) => fail(asError(reason), 'a bug: the process ends'));
  const starting = new AbortController();
  let running: RunningNode | null = null;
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
  try {
    running = await startNode({
      config,
      log,
      clock: new RealClock(),
      onFault: (error) =>
        error instanceof NodeRemoved
          ? stop(error.message)
          : fail(error, 'a fault: the node stops and takes no part until people have looked'),
      signal: starting.signal,
    });
    if (stopping) await finish(running, log);
  } catch (error) {
    if (!stopping) fail(asError(error), 'the start failed');
    log.info('stopped before it had started');
    process.exit(0);
  }
}

async function finish(running: RunningNode, log: Logger): Promise<void> {
  await running.stop();
  log.info('stopped');
  process.exit(0);
}

function failOnce(log: Logger): (error: Error, what: string) => void {
  let failed = false;
  return (error, what) => {
    if (failed) return;
    failed = true;
    log.fatal({ err: error }, what);
    process.exit(EXIT_FAILED);
  };
}

const asError = (value: unknown): Error => (value instanceof Error ? value : new Error(String(value)));
