import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';

/** Kills the process group when stdin closes: the command has ended, or the test has died. */
const WATCHDOG = 'exec 3<&0 </dev/null; (trap "" INT; read -u 3; kill -KILL 0) >/dev/null 2>&1 &';

/** A command in a terminal of its own. A signal reaches all its processes, as Ctrl-C does. */
export class ShellCommand {
  /** Both standard output and standard error. */
  printed = '';
  /** Undefined while the command runs, and null if a signal has ended it. */
  exitCode: number | null | undefined;
  readonly ended: Promise<void>;
  readonly #child: ChildProcess;

  constructor(text: string, cwd: string, env: NodeJS.ProcessEnv) {
    const script = `${WATCHDOG} exec 2>&1 3<&-; set -o pipefail; ${text}`;
    this.#child = spawn('bash', ['--norc', '-c', script], {
      cwd,
      env,
      detached: true,
      stdio: ['pipe', 'pipe', 2],
    });
    this.#child.stdout?.setEncoding('utf8').on('data', (part: string) => {
      this.printed += part;
    });
    this.ended = once(this.#child, 'close').then(([code]) => {
      this.exitCode = code;
    });
  }

  /** Sends a signal, and waits until the command has ended. */
  end(signal: NodeJS.Signals): Promise<void> {
    try {
      if (this.exitCode === undefined) process.kill(-Number(this.#child.pid), signal);
    } catch (error) {
      // The processes have just ended by themselves.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
    return this.ended;
  }
}
