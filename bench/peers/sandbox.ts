import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { endWithStarter, until } from '../../scripts/lib/node-process.mjs';

const TMPFS_TYPE = 0x01021994;
const START_MILLISECONDS_MAX = 60_000;
const LOG_LINES_MAX = 25;
/** A killed server may still create a file while its directory is removed. */
const REMOVE_RETRIES_MAX = 5;

/** Owns the benchmark's processes and data, and removes both when this process exits. */
export class Sandbox {
  readonly directory: string;
  readonly #children = new Set<ChildProcess>();
  readonly #stopped = new Set<ChildProcess>();
  readonly #wrapper = endWithStarter('/usr/bin/setpriv');

  constructor() {
    if (statfsSync(tmpdir()).type === TMPFS_TYPE) {
      throw new Error(`${tmpdir()} is in memory, where a sync costs nothing. Set TMPDIR to a real disk.`);
    }
    this.directory = mkdtempSync(join(tmpdir(), 'seriatim-peers-'));
    process.once('exit', () => {
      for (const child of this.#children) child.kill('SIGKILL');
      rmSync(this.directory, { recursive: true, force: true, maxRetries: REMOVE_RETRIES_MAX });
    });
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
      process.on(signal, () => process.exit(128 + constants.signals[signal]));
    }
  }

  /**
   * Starts a process. If it fails, the benchmark prints the end of its log and exits. A `client`
   * has pipes for standard input and output. Only a `tool` is expected to end.
   */
  start(
    name: string,
    role: 'server' | 'client' | 'tool',
    command: readonly string[],
    options: SpawnOptions = {},
  ): ChildProcess {
    const logFile = join(this.directory, `${name}.log`);
    const log = openSync(logFile, 'a');
    const [program = '', ...args] = [...this.#wrapper, ...command];
    // Its own process group keeps Ctrl-C from it, which would look like a failure.
    const child = spawn(program, args, {
      ...options,
      stdio: role === 'client' ? ['pipe', 'pipe', log] : ['ignore', log, log],
      detached: true,
    });
    closeSync(log);
    this.#children.add(child);
    child.once('exit', (code, signal) => {
      this.#children.delete(child);
      if (this.#stopped.has(child) || (role === 'tool' && code === 0)) return;
      const tail = readFileSync(logFile, 'utf8').trimEnd().split('\n').slice(-LOG_LINES_MAX);
      console.error(
        [...tail, `${name} has ended unexpectedly (${signal ?? `exit code ${code}`}).`].join('\n'),
      );
      process.exit(1);
    });
    return child;
  }

  /** Waits for the text with which a server says that it has started. */
  untilLogged(name: string, text: string): Promise<void> {
    const isLogged = (): boolean => readFileSync(join(this.directory, `${name}.log`), 'utf8').includes(text);
    return until(`the start of ${name}`, START_MILLISECONDS_MAX, isLogged);
  }

  /** Kills all processes, and removes their data. */
  async clear(): Promise<void> {
    await Promise.all([...this.#children].map((child) => this.stop(child, 'SIGKILL')));
    for (const name of readdirSync(this.directory)) this.remove(name);
  }

  /** Removes a folder of {@link directory}. */
  remove(name: string): void {
    rmSync(join(this.directory, name), { recursive: true, force: true, maxRetries: REMOVE_RETRIES_MAX });
  }

  /** By default, the process ends in order, so that it can write a profile. */
  async stop(child: ChildProcess, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    this.#stopped.add(child);
    child.kill(signal);
    await once(child, 'exit');
  }
}
