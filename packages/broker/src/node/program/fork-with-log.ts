import { type ChildProcess, fork } from 'node:child_process';
import { createInterface } from 'node:readline';

/** Tells a child which of its descriptors is the log. */
export const LOG_VARIABLE = 'SERIATIM_SUPERVISED_LOG';

/** Where a supervisor and its children write their lines. */
export interface SharedLog {
  readonly descriptor: number;
  /** Gets each line that a child writes to stdout or stderr, such as V8's report of a crash. */
  readonly write: (line: string) => void;
}

/**
 * Starts a child that shares the log, but not as its stderr. Node.js makes the standard streams of
 * a child blocking when it starts and when it ends. That mode would apply to all processes with the
 * same pipe, so a full pipe would stop them all.
 */
export function forkWithLog(program: URL, variables: NodeJS.ProcessEnv, log: SharedLog): ChildProcess {
  const stdio = ['ignore', 'pipe', 'pipe', 'ipc', log.descriptor] as const;
  const env = { ...process.env, ...variables, [LOG_VARIABLE]: String(stdio.length - 1) };
  const child = fork(program, [], { env, stdio: [...stdio] });
  for (const input of [child.stdout, child.stderr]) {
    // A child that could not be started may have no streams.
    if (input) createInterface({ input }).on('line', (line) => log.write(`${line}\n`));
  }
  return child;
}
