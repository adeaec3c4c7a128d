import type { Clock } from '@seriatim/multiraft';
import type { StorageConfig } from '../runtime/config.ts';

/** One thing to be read: a segment with its index, or an image. */
export interface ScrubItem {
  /**
   * Reads all of it, and has it restored if it is damaged. Calls `pace` after each piece with the
   * number of bytes read.
   */
  readonly run: (pace: (bytes: number) => Promise<void>) => Promise<void>;
}

/** What the scrub needs. */
export interface ScrubOptions {
  readonly clock: Clock;
  readonly random: () => number;
  readonly config: StorageConfig;
  /** Everything there is to be read now. */
  readonly items: () => ScrubItem[];
  readonly onFault: (error: Error) => void;
}

/**
 * Slowly reads files that are complete, to find damage while another replica still has a good copy.
 * Between two items only a timer runs.
 */
export class Scrub {
  readonly #options: ScrubOptions;
  #left: ScrubItem[] = [];
  #pauseMilliseconds = 0;
  #cancelTimer: () => void = () => {};
  #running: Promise<void> = Promise.resolve();
  #wake: () => void = () => {};
  #closed = false;

  constructor(options: ScrubOptions) {
    this.#options = options;
  }

  /** Begins; the first item comes after a pause. */
  start(): void {
    this.#plan();
  }

  /** Resolves when nothing is being read any more. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelTimer();
    this.#wake();
    await this.#running;
  }

  /**
   * Plans the next item. Each interval has its items in random order, so that a node that often
   * restarts still reaches all of them.
   */
  #plan(): void {
    const { config, items, random } = this.#options;
    if (this.#left.length === 0) {
      this.#left = items()
        .map((item) => ({ item, at: random() }))
        .sort((a, b) => a.at - b.at)
        .map(({ item }) => item);
      this.#pauseMilliseconds = config.scrubIntervalMilliseconds / Math.max(1, this.#left.length);
    }
    this.#cancelTimer = this.#options.clock.after(this.#pauseMilliseconds, () => {
      const item = this.#left.pop();
      this.#running = (item?.run((bytes) => this.#pace(bytes)) ?? Promise.resolve()).then(
        () => {
          if (!this.#closed) this.#plan();
        },
        (error: unknown) => {
          if (!this.#closed) this.#options.onFault(error instanceof Error ? error : new Error(String(error)));
        },
      );
    });
  }

  /**
   * Called after `bytes` were read. Waits as long as that takes at the highest allowed speed.
   * Rejects when the node stops.
   */
  async #pace(bytes: number): Promise<void> {
    const { clock, config } = this.#options;
    if (!this.#closed) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        this.#cancelTimer = clock.after((bytes * 1_000) / config.scrubBytesPerSecondMax, resolve);
      });
    }
    if (this.#closed) throw new Error('the scrub ends with the node');
  }
}
