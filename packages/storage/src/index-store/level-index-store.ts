import { type ChildProcess, fork } from 'node:child_process';
import { existsSync } from 'node:fs';
import type { Clock } from '@seriatim/multiraft';
import { StorageError } from '../files/ports.ts';
import type { IndexChange, IndexStore } from './index-store.ts';

/** package.json exports this file, because bundles contain only what is exported. */
const PROGRAM = '../../dist/index-store/level-process.js';
/** The process hangs if its oldest call gets no answer for this many seconds. */
const SILENT_SECONDS_MAX = 30;
/** If even an empty database fails, as on a full disk, calls are refused for this long. */
const REST_MILLISECONDS = 60_000;

export type LevelQuestion =
  | { readonly type: 'read'; readonly prefixes: readonly string[] }
  | { readonly type: 'write'; readonly changes: readonly IndexChange[] }
  | { readonly type: 'clear'; readonly prefix: string };

export interface LevelAnswer {
  readonly id: number;
  readonly values: readonly Uint8Array[];
  readonly failure?: string;
}

export interface LevelIndexStoreOptions {
  readonly directory: string;
  readonly clock: Clock;
  /** New values are refused while this is false. Default: always true. */
  readonly hasRoom?: () => boolean;
  /** Called each time that the database is thrown away. */
  readonly onDiscarded: (reason: string) => void;
}

/**
 * Keeps an index in LevelDB. A damaged file can make LevelDB abort its process, or hang. So it runs
 * in a child process, which starts with the first call. Any failure throws the database away.
 */
export class LevelIndexStore implements IndexStore {
  generation = 0;
  readonly #options: LevelIndexStoreOptions;
  readonly #waiting = new Map<number, (answer: LevelAnswer) => void>();
  #child: ChildProcess | null = null;
  #nextId = 0;
  #silentSeconds = 0;
  #cancelWatch: () => void = () => {};
  #failedAt = Number.NEGATIVE_INFINITY;
  #restsUntil = Number.NEGATIVE_INFINITY;

  constructor(options: LevelIndexStoreOptions) {
    this.#options = options;
  }

  read(prefixes: readonly string[]): Promise<readonly Uint8Array[]> {
    return this.#ask({ type: 'read', prefixes });
  }

  async write(changes: readonly IndexChange[]): Promise<void> {
    await this.#ask({ type: 'write', changes });
  }

  async clear(prefix: string): Promise<void> {
    if (this.#child !== null || existsSync(this.#options.directory))
      await this.#ask({ type: 'clear', prefix });
  }

  discard(reason: string): void {
    const now = this.#options.clock.now();
    if (now - this.#failedAt < REST_MILLISECONDS) this.#restsUntil = now + REST_MILLISECONDS;
    this.#failedAt = now;
    this.generation++;
    this.#end(reason);
    this.#options.onDiscarded(reason);
  }

  /** Resolves when the process has ended. Later calls are refused. */
  async close(): Promise<void> {
    const child = this.#child;
    this.#restsUntil = Number.POSITIVE_INFINITY;
    this.#end('the node stops');
    if (child?.pid !== undefined) await new Promise((resolve) => child.once('exit', resolve));
  }

  #ask(question: LevelQuestion): Promise<readonly Uint8Array[]> {
    return new Promise((resolve, reject) => {
      const fail = (reason: string): void => reject(new StorageError('io', `the index failed: ${reason}`));
      if (this.#options.clock.now() < this.#restsUntil) return fail('it is closed, or has just failed twice');
      const adds = question.type === 'write' && question.changes.some(([, value]) => value !== null);
      if (adds && this.#options.hasRoom?.() === false) return fail('the disk is full');
      const id = this.#nextId++;
      this.#waiting.set(id, ({ values, failure }) =>
        failure === undefined ? resolve(values) : fail(failure),
      );
      try {
        (this.#child ?? this.#start()).send({ id, question });
      } catch (error) {
        this.discard(`its process did not start: ${String(error)}`);
      }
    });
  }

  #start(): ChildProcess {
    const mode = this.generation > 0 ? 'discard' : 'keep';
    const child = fork(new URL(PROGRAM, import.meta.url), [this.#options.directory, mode], {
      execArgv: ['--max-semi-space-size=2', '--expose-gc'],
      // NODE_OPTIONS stays, because Yarn's Plug'n'Play needs it to find modules.
      // With a fixed threshold, glibc gives each large block back as soon as it is freed.
      env: { ...process.env, MALLOC_MMAP_THRESHOLD_: '131072', UV_THREADPOOL_SIZE: '2' },
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    const fail = (reason: string): void => void (this.#child === child && this.discard(reason));
    child.on('error', (error) => fail(error.message));
    child.on('exit', (code, signal) => fail(`its process ended with ${signal ?? code}`));
    child.on('message', (answer: LevelAnswer) => {
      if (answer.failure !== undefined) return fail(answer.failure);
      if (answer.id === this.#waiting.keys().next().value) this.#silentSeconds = 0;
      this.#waiting.get(answer.id)?.(answer);
      this.#waiting.delete(answer.id);
    });
    this.#child = child;
    this.#silentSeconds = 0;
    this.#watch();
    return child;
  }

  /** Counts timers instead of time, so that a pause of this process does not count. */
  #watch(): void {
    this.#cancelWatch = this.#options.clock.after(1_000, () => {
      if (this.#waiting.size === 0 || ++this.#silentSeconds < SILENT_SECONDS_MAX) this.#watch();
      else this.discard(`it gave no answer for ${SILENT_SECONDS_MAX} s`);
    });
  }

  /** LevelDB survives a kill: it has passed each finished write to the operating system. */
  #end(failure: string): void {
    this.#cancelWatch();
    // A process that did not start has no id, and the signal could reach other processes.
    if (this.#child?.pid !== undefined) this.#child.kill('SIGKILL');
    this.#child = null;
    for (const [id, settle] of this.#waiting) settle({ id, values: [], failure });
    this.#waiting.clear();
  }
}
