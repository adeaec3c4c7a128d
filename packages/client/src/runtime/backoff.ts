import type { ClientClock } from '../contracts/ports.ts';

/** Pauses between attempts, in milliseconds. */
export interface BackoffConfig {
  readonly first: number;
  readonly max: number;
}

/**
 * An election takes a few hundred milliseconds. Longer pauses would make callers wait much longer
 * than that.
 */
export const DEFAULT_BACKOFF: BackoffConfig = { first: 20, max: 200 };

/**
 * Pauses that double after each failure. Each pause is a random time between half of its limit and
 * all of it, so that clients do not retry at the same time.
 */
export class Backoff {
  readonly #config: BackoffConfig;
  readonly #clock: ClientClock;
  #failures = 0;

  constructor(config: BackoffConfig, clock: ClientClock) {
    this.#config = config;
    this.#clock = clock;
  }

  /** Failures since the last success. */
  get failures(): number {
    return this.#failures;
  }

  succeeded(): void {
    this.#failures = 0;
  }

  /** Notes a failure and gives the pause before the next attempt. */
  failed(): number {
    const pause = this.pause();
    this.#failures++;
    return pause;
  }

  /** Gives a pause without making the next one longer. */
  pause(): number {
    const { first, max } = this.#config;
    const limit = Math.min(max, first * 2 ** Math.min(this.#failures, 30));
    return limit * (0.5 + this.#clock.random() / 2);
  }
}
