import type { ClientClock } from '../contracts/ports.ts';

/** A failure or a retry that takes this long is slow. */
const SLOW_MILLISECONDS = 1_000;
/** The limit lasts at least this long after a slow one. */
const LIMITED_MILLISECONDS = 60_000;
/** After this time without a new retry, one more may come, because the others might never end. */
const STALL_MILLISECONDS = 60_000;
/** One in so many handlers stays free of retries. */
const FREE_PART = 4;

/**
 * Keeps slow retries from taking all handlers. Groups take turns by count, so with more hanging
 * groups than handlers, a healthy group would get one message for each round of timeouts.
 * Times are monotonic milliseconds.
 */
export class RetryLimit {
  readonly #clock: Pick<ClientClock, 'now'>;
  /** How many retries run, or wait for a handler. */
  #active = 0;
  #cameAt = 0;
  /** When the last slow attempt ended; null: there is no limit. */
  #slowAt: number | null = null;

  constructor(clock: Pick<ClientClock, 'now'>) {
    this.#clock = clock;
  }

  /** How many more retries to ask for, if the application has so many handlers. */
  wanted(handlers: number): number {
    if (this.#slowAt === null || handlers < 2) return Number.POSITIVE_INFINITY;
    const free = handlers - Math.ceil(handlers / FREE_PART) - this.#active;
    const isStalled = this.#clock.now() - this.#cameAt >= STALL_MILLISECONDS;
    return Math.max(free, isStalled ? 1 : 0);
  }

  /** A retry has arrived. */
  came(): void {
    this.#active++;
    this.#cameAt = this.#clock.now();
  }

  /** A retry is over, whether a handler has got it or not. */
  left(): void {
    this.#active--;
  }

  /** Notes the end of a retry, or of a first attempt that failed. Call it after {@link left}. */
  ended(milliseconds: number): void {
    const now = this.#clock.now();
    if (milliseconds >= SLOW_MILLISECONDS) this.#slowAt = now;
    else if (this.#active === 0 && now - (this.#slowAt ?? now) >= LIMITED_MILLISECONDS) this.#slowAt = null;
  }
}
