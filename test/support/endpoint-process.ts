import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { repository } from './source-files.ts';

/** The compiled `seriatim sqs` as a child process. */
export class EndpointProcess {
  readonly url: string;
  /** What it has written to stderr since it began to serve. */
  log = '';
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess, url: string) {
    this.#child = child;
    this.url = url;
    child.stderr?.on('data', (chunk) => {
      this.log += chunk;
    });
  }

  /** Resolves when the endpoint serves. */
  static async start(endpoints: readonly string[], args: readonly string[]): Promise<EndpointProcess> {
    const program = join(repository, 'packages', 'cli', 'bin', 'seriatim.js');
    const all = [program, 'sqs', '--json', '--endpoints', endpoints.join(','), ...args];
    const child = spawn(process.execPath, all, { stdio: ['ignore', 'pipe', 'pipe'] });
    child.stderr.on('data', (chunk) => process.stderr.write(chunk));
    for await (const line of createInterface(child.stdout))
      return new EndpointProcess(child, JSON.parse(line).url);
    throw new Error('seriatim sqs ended before it served');
  }

  /** Sends a signal, and gives the exit code; null if a signal ended the process. */
  async end(signal: NodeJS.Signals): Promise<number | null> {
    if (this.#child.kill(signal)) await once(this.#child, 'exit');
    return this.#child.exitCode;
  }
}
