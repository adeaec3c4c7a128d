import type { DescriptorPool, Evictable } from './descriptor-pool.ts';
import { type OpenFile, StorageError } from './ports.ts';

/** What a {@link PooledFile} needs. */
export interface PooledFileOptions {
  readonly path: string;
  readonly pool: DescriptorPool;
  /** Opens the file again after an eviction. */
  readonly reopen: () => Promise<OpenFile>;
  readonly onClosed: () => void;
}

/**
 * A file that is open for writing, and has a descriptor only while the pool allows it.
 *
 * An eviction syncs the file first. The system may forget the failure of a write once the file has
 * no descriptor, so a later sync would succeed although bytes are lost. If the eviction fails, all
 * later calls fail with its error.
 */
export class PooledFile implements OpenFile, Evictable {
  readonly #options: PooledFileOptions;
  /** `pinned`: the file keeps its descriptor until it is closed, and the pool does not count it. */
  #phase: 'pooled' | 'pinned' | 'closed' = 'pooled';
  #handle: OpenFile | null = null;
  /** True if nothing has changed since the last sync. */
  #isSynced = false;
  /** The failure of an eviction or of {@link pin}, which had no caller to tell. */
  #failure: { readonly error: unknown; isReported: boolean } | null = null;
  #calls = 0;
  /** Calls and evictions run one after another. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(options: PooledFileOptions) {
    this.#options = options;
  }

  /** Opens the file for the first time. Call this before any other method. */
  begin(open: () => Promise<OpenFile>): Promise<void> {
    return this.#call(async () => {
      try {
        await this.#open(open);
      } catch (error) {
        this.#phase = 'closed';
        this.#options.onClosed();
        throw error;
      }
    });
  }

  write(position: number, parts: readonly Uint8Array[]): Promise<void> {
    return this.#change((handle) => handle.write(position, parts));
  }

  truncate(length: number): Promise<void> {
    return this.#change((handle) => handle.truncate(length));
  }

  preallocate(length: number): Promise<void> {
    return this.#change((handle) => handle.preallocate(length));
  }

  read(position: number, length: number, memory?: Uint8Array): Promise<Uint8Array> {
    return this.#call(async () => (await this.#opened()).read(position, length, memory));
  }

  size(): Promise<number> {
    return this.#call(async () => (await this.#opened()).size());
  }

  sync(): Promise<void> {
    return this.#call(async () => {
      this.#requireUsable();
      // Without a descriptor there is nothing to do: the eviction has synced the file.
      await this.#handle?.sync();
      this.#isSynced = true;
    });
  }

  /** Also rejects with the error of an eviction, if no other call has reported it. */
  close(): Promise<void> {
    return this.#call(async () => {
      const handle = this.#handle;
      const isCounted = handle !== null && this.#phase === 'pooled';
      this.#handle = null;
      this.#phase = 'closed';
      this.#options.onClosed();
      try {
        await handle?.close();
      } finally {
        if (isCounted) this.#options.pool.release();
      }
      if (this.#failure?.isReported === false) throw this.#failure.error;
    });
  }

  /** Keeps the file open for good, because its path is about to change. Never rejects. */
  pin(): Promise<void> {
    return this.#call(async () => {
      if (this.#phase !== 'pooled' || this.#failure !== null) return;
      try {
        await this.#opened();
        this.#phase = 'pinned';
        this.#options.pool.release();
      } catch (error) {
        this.#noteFailure(error);
      }
    });
  }

  evict(): Promise<void> {
    return this.#inTurn(async () => {
      const handle = this.#handle;
      this.#handle = null;
      if (!this.#isSynced) await handle?.sync().catch((error: unknown) => this.#noteFailure(error));
      this.#isSynced = true;
      await handle?.close().catch((error: unknown) => this.#noteFailure(error));
    });
  }

  #change(run: (handle: OpenFile) => Promise<void>): Promise<void> {
    return this.#call(async () => {
      const handle = await this.#opened();
      this.#isSynced = false;
      await run(handle);
    });
  }

  /** Runs a task in its turn. The pool begins no eviction while tasks wait or run. */
  #call<T>(task: () => Promise<T>): Promise<T> {
    const { pool } = this.#options;
    this.#calls++;
    pool.busy(this);
    return this.#inTurn(task).finally(() => {
      this.#calls--;
      if (this.#calls === 0 && this.#handle !== null && this.#phase === 'pooled') pool.idle(this);
    });
  }

  #inTurn<T>(task: () => Promise<T>): Promise<T> {
    const done = this.#last.then(task);
    this.#last = done.then(ignore, ignore);
    return done;
  }

  async #opened(): Promise<OpenFile> {
    this.#requireUsable();
    return this.#handle ?? this.#open(this.#options.reopen);
  }

  async #open(open: () => Promise<OpenFile>): Promise<OpenFile> {
    const { pool } = this.#options;
    await pool.acquire();
    try {
      this.#handle = await open();
      return this.#handle;
    } catch (error) {
      pool.release();
      throw error;
    }
  }

  #requireUsable(): void {
    if (this.#phase === 'closed') throw new StorageError('closed', `${this.#options.path} is closed`);
    if (this.#failure === null) return;
    this.#failure.isReported = true;
    throw this.#failure.error;
  }

  #noteFailure(error: unknown): void {
    this.#failure ??= { error, isReported: false };
  }
}

const ignore = (): void => {};
