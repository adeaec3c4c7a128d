import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { until } from '../../scripts/lib/node-process.mjs';
import { repository } from './source-files.ts';

/** Time for anything that a test waits for. Only a failing test takes so long. */
export const WAIT_MILLISECONDS = 60_000;

/** A child process, and what it has printed. */
export class Program {
  stdout = '';
  stderr = '';
  /** The exit code, or the signal that ended the process. */
  readonly ended: Promise<number | string>;
  readonly #child: ChildProcess;

  constructor(command: string, args: readonly string[], options: SpawnOptions) {
    this.#child = spawn(command, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
    this.#child.stdout?.on('data', (chunk) => {
      this.stdout += chunk;
    });
    this.#child.stderr?.on('data', (chunk) => {
      this.stderr += chunk;
    });
    this.ended = new Promise((resolve) => {
      this.#child.on('error', (error) => resolve(error.message));
      this.#child.on('close', (code, signal) => resolve(code ?? String(signal)));
    });
  }

  /** Runs a TypeScript or JavaScript file against the compiled client, as a user would. */
  static node(file: string, env: Readonly<Record<string, string>>): Program {
    const args = file.endsWith('.ts') ? ['--import', 'tsx', file] : [file];
    return new Program(process.execPath, args, { cwd: repository, env: { ...process.env, ...env } });
  }

  /** Waits until the program has printed `text`. */
  async printed(text: string): Promise<void> {
    await until(`the line "${text}"`, WAIT_MILLISECONDS, async () => {
      if ((this.stdout + this.stderr).includes(text)) return true;
      throw new Error(this.stdout + this.stderr);
    });
  }

  /**
   * The lines on stderr, without those in which a worker says that it is connected. On a busy
   * machine, its first line can say that it is still connecting. That one is left out too.
   */
  get complaints(): string[] {
    const lines = this.stderr.split('\n');
    if (lines[0]?.includes(': no connection to ') && lines[1]?.includes(': connected to ')) lines.shift();
    return lines.filter((line) => line !== '' && !line.includes(': connected to '));
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  /** Sends a signal, and waits until the process has ended. */
  end(signal: NodeJS.Signals): Promise<number | string> {
    this.signal(signal);
    return this.ended;
  }
}
