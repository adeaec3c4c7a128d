/** Compares the free space of a node's disk with two limits. */
import type { Clock } from '@seriatim/multiraft';
import type { StorageConfig } from '../runtime/config.ts';
import type { FileSystem } from './ports.ts';

/** `refuse`: accept no new records. `stop`: copy none from other replicas either. */
export type FreeSpaceStatus = 'ok' | 'refuse' | 'stop';

/** Checks the free space every few seconds, and after many written bytes. */
export class FreeSpaceWatch {
  readonly #files: FileSystem;
  readonly #directory: string;
  readonly #clock: Clock;
  readonly #config: StorageConfig;
  readonly #onFault: (error: Error) => void;
  #status: FreeSpaceStatus = 'ok';
  #free = Number.POSITIVE_INFINITY;
  #written = 0;
  #claimed = 0;
  #looking = false;
  #cancel: () => void = () => {};
  #closed = false;
  #onLook: () => void = () => {};

  constructor(
    files: FileSystem,
    directory: string,
    clock: Clock,
    config: StorageConfig,
    onFault: (error: Error) => void,
  ) {
    this.#files = files;
    this.#directory = directory;
    this.#clock = clock;
    this.#config = config;
    this.#onFault = onFault;
  }

  get status(): FreeSpaceStatus {
    return this.#status;
  }

  /** Free bytes at the last check. */
  get freeBytes(): number {
    return this.#free;
  }

  /** Checks the free space now and regularly from then on. Calls `onLook` after each check. */
  async start(onLook: () => void): Promise<void> {
    this.#onLook = onLook;
    await this.#look();
  }

  wrote(bytes: number): void {
    this.#written += bytes;
    if (this.#written >= this.#config.freeCheckBytes) void this.#look();
  }

  /**
   * True if there is space for a write that is optional. Between two checks, such writes together
   * get half of the free space above `spareBytes`.
   */
  claim(bytes: number, spareBytes: number): boolean {
    const fits = 2 * (this.#claimed + bytes) <= this.#free - spareBytes;
    if (fits) this.#claimed += bytes;
    return fits;
  }

  close(): void {
    this.#closed = true;
    this.#cancel();
  }

  async #look(): Promise<void> {
    if (this.#looking || this.#closed) return;
    this.#looking = true;
    this.#written = 0;
    this.#cancel();
    try {
      this.#free = await this.#files.freeBytes(this.#directory);
    } catch (error) {
      this.#onFault(error as Error);
      return;
    }
    this.#looking = false;
    this.#claimed = 0;
    if (this.#closed) return;
    const { freeBytesRefuse, freeBytesStop } = this.#config;
    if (this.#free >= freeBytesRefuse) this.#status = 'ok';
    else this.#status = this.#free >= freeBytesStop ? 'refuse' : 'stop';
    this.#onLook();
    this.#cancel = this.#clock.after(this.#config.freeCheckMilliseconds, () => void this.#look());
  }
}
