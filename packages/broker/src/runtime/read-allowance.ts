import type { Clock } from '@seriatim/multiraft';

/** Shares are cut from this part of the allowance, because one entry can exceed a share. */
const SHARED_PART = 3 / 4;
/** No share is smaller, so each holder can go on with any allowance. */
export const SHARE_BYTES_MIN: number = 128 * 1024;
const REVIEW_MILLISECONDS = 1_000;
/** A node that holds less needs no timer. */
const REVIEWED_BYTES_MIN = 1024 * 1024;

/** One holder's use of a {@link ReadAllowance}. */
export interface ReadShare {
  /** The bytes that the holder may have now. */
  bytesMax(): number;
  /** Reports all bytes that the holder has. */
  hold(bytes: number): void;
  /** Gives all bytes back. Later reports don't count. */
  close(): void;
}

interface Holder {
  bytes: number;
  readonly shrink: () => void;
}

/**
 * The memory that all leaders of a node share for what they have read from their logs. A holder can
 * always have an equal part, and more while the others leave memory unused. Nobody waits for
 * another holder.
 */
export class ReadAllowance {
  readonly #clock: Pick<Clock, 'after'>;
  readonly #bytesMax: () => number;
  /** Only those that have any bytes. */
  readonly #holders = new Set<Holder>();
  #usedBytes = 0;
  #cancelReview: (() => void) | null = null;

  /** `bytesMax` is called often. If it falls, the holders shrink after at most a second. */
  constructor(clock: Pick<Clock, 'after'>, bytesMax: () => number) {
    this.#clock = clock;
    this.#bytesMax = bytesMax;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** A timer calls `shrink` while both the node and this holder have too much. */
  open(shrink: () => void): ReadShare {
    const holder = { bytes: 0, shrink };
    let isOpen = true;
    return {
      bytesMax: () => this.#shareOf(holder),
      hold: (bytes) => {
        if (isOpen && bytes !== holder.bytes) this.#hold(holder, bytes);
      },
      close: () => {
        isOpen = false;
        this.#hold(holder, 0);
      },
    };
  }

  #shareOf({ bytes }: Holder): number {
    const shared = this.#bytesMax() * SHARED_PART;
    const equal = shared / (this.#holders.size + (bytes === 0 ? 1 : 0));
    return Math.floor(Math.max(SHARE_BYTES_MIN, equal, bytes + shared - this.#usedBytes));
  }

  #hold(holder: Holder, bytes: number): void {
    if (bytes === 0) this.#holders.delete(holder);
    else if (holder.bytes === 0) this.#holders.add(holder);
    this.#usedBytes += bytes - holder.bytes;
    holder.bytes = bytes;
    this.#planReview();
  }

  #planReview(): void {
    if (this.#usedBytes >= REVIEWED_BYTES_MIN) {
      this.#cancelReview ??= this.#clock.after(REVIEW_MILLISECONDS, () => this.#review());
    } else if (this.#usedBytes === 0) {
      this.#cancelReview?.();
      this.#cancelReview = null;
    }
  }

  #review(): void {
    this.#cancelReview = null;
    if (this.#usedBytes > this.#bytesMax())
      for (const holder of [...this.#holders]) if (holder.bytes > this.#shareOf(holder)) holder.shrink();
    this.#planReview();
  }
}
