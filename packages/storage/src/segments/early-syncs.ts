import type { Clock } from '@seriatim/multiraft';

/** A segment is synced when it has this many unsynced bytes. */
const BYTES_MIN = 512 * 1024;
/** With more than this, the load is too heavy for small syncs. A large one would only slow it. */
const BYTES_MAX = 2 * 1024 * 1024;
/** The disk belongs to the journal for this time after each sync. */
const PAUSE_MILLISECONDS = 10;

/**
 * Syncs the segments of a node in small steps, although no guarantee needs that. Otherwise Linux
 * writes all their bytes at once after 30 s, and each flush of the journal waits behind them.
 */
export class EarlySyncs {
  readonly #clock: Pick<Clock, 'now'>;
  #nextAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** Call it after a write. Resolves with true if it has synced the file. */
  async offer(file: { sync(): Promise<void> }, unsyncedBytes: number): Promise<boolean> {
    if (unsyncedBytes < BYTES_MIN || unsyncedBytes > BYTES_MAX) return false;
    if (this.#clock.now() < this.#nextAt) return false;
    this.#nextAt = Number.POSITIVE_INFINITY;
    try {
      await file.sync();
    } finally {
      this.#nextAt = this.#clock.now() + PAUSE_MILLISECONDS;
    }
    return true;
  }
}
