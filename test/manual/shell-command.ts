import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';

/** A command in a terminal of its own. A signal reaches all its processes, as Ctrl-C does. */
export class ShellCommand {
  /** Both standard output and standard error. */
  printed = '';
  /** Undefined while the command runs, and null if a signal has ended it. */
  exitCode: number | null | undefined;
  readonly ended: Promise<void>;
  readonly #child: ChildProcess;

  constructor(text: string, cwd: string, env: NodeJS.ProcessEnv) {
    const script = `exec 2>&1; set -o pipefail; ${text}`;
    this.#child = spawn('bash', ['-c', script], { cwd, env, detached: true, stdio: ['ignore', 'pipe', 2] });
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
