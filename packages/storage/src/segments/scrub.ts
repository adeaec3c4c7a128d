import type { Clock } from '@seriatim/multiraft';
import type { StorageConfig } from '../runtime/config.ts';

/** One thing to be read: a segment with its index, or an image. */
export interface ScrubStep {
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
  readonly steps: () => ScrubStep[];
  readonly onFault: (error: Error) => void;
}

/**
 * Slowly reads files that are complete, to find damage while another replica still has a good copy.
 * Between two steps only a timer runs.
 */
export class Scrub {
  readonly #options: ScrubOptions;
  #left: ScrubStep[] = [];
  #pauseMilliseconds = 0;
  #cancelTimer: () => void = () => {};
  #running: Promise<void> = Promise.resolve();
  #wake: () => void = () => {};
  #closed = false;

  constructor(options: ScrubOptions) {
    this.#options = options;
  }

  /** Begins; the first step comes after a pause. */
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
   * Plans the next step. Each interval has its steps in random order, so that a node that often
   * restarts still reaches all of them.
   */
  #plan(): void {
    const { config, steps, random } = this.#options;
    if (this.#left.length === 0) {
      this.#left = steps()
        .map((step) => ({ step, at: random() }))
        .sort((a, b) => a.at - b.at)
        .map(({ step }) => step);
      this.#pauseMilliseconds = config.scrubIntervalMilliseconds / Math.max(1, this.#left.length);
    }
    this.#cancelTimer = this.#options.clock.after(this.#pauseMilliseconds, () => {
      const step = this.#left.pop();
      this.#running = (step?.run((bytes) => this.#pace(bytes)) ?? Promise.resolve()).then(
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
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      this.#cancelTimer = clock.after((bytes * 1_000) / config.scrubBytesPerSecondMax, resolve);
    });
    if (this.#closed) throw new Error('the scrub ends with the node');
  }
}
