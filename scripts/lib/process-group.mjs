/** Runs programs so that a signal to this process ends them, and all that they have started. */
import { spawn } from 'node:child_process';

/** A program gets this time to clean up after a signal. */
const GRACE_MILLISECONDS = 10_000;
const HAS_GROUPS = process.platform !== 'win32';

/**
 * From now on, Ctrl-C, SIGTERM and a closed terminal no longer end this process by themselves.
 * @returns {AbortSignal} its reason is the name of the first such signal
 */
export function catchInterruption() {
  const controller = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => controller.abort(name));
  return controller.signal;
}

/**
 * Runs a program in a process group of its own. When the program ends, the rest of the group is
 * killed. The nodes and shells that tests start in other groups end with their starter.
 * @param {readonly string[]} command
 * @param {import('node:child_process').SpawnOptions} options
 * @param {AbortSignal} interruption of {@link catchInterruption}
 * @returns {Promise<number>} its exit code; 1 if it could not be started or died by a signal
 */
export async function runInGroup([program = '', ...args], options, interruption) {
  if (interruption.aborted) return 1;
  const child = spawn(program, args, { ...options, detached: HAS_GROUPS });
  /** @type {NodeJS.Timeout | undefined} */
  let deadline;
  const stop = () => {
    signalGroup(child, interruption.reason);
    deadline = setTimeout(() => signalGroup(child, 'SIGKILL'), GRACE_MILLISECONDS);
  };
  interruption.addEventListener('abort', stop);
  const code = await new Promise((resolve) => {
    child.on('exit', (code) => resolve(code ?? 1));
    child.on('error', (error) => {
      console.error(`${program}: ${error.message}`);
      resolve(1);
    });
  });
  interruption.removeEventListener('abort', stop);
  clearTimeout(deadline);
  signalGroup(child, 'SIGKILL');
  return code;
}

/**
 * @param {import('node:child_process').ChildProcess} child
 * @param {NodeJS.Signals} signal
 */
function signalGroup(child, signal) {
  if (child.pid === undefined) return;
  if (!HAS_GROUPS) return void child.kill();
  try {
    process.kill(-child.pid, signal);
  } catch {
    // The whole group has ended already.
  }
}
