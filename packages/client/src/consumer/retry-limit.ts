/** A failure or a retry that takes this long is slow. */
const SLOW_MILLISECONDS = 1_000;
/** The limit lasts this long after a slow one. A mean would hide a few among many quick ones. */
const LIMITED_MILLISECONDS = 60_000;
/** One in so many handlers stays free of retries. */
const FREE_PART = 4;

/**
 * Keeps slow retries from taking all handlers. Groups take turns by count, so with more hanging
 * groups than handlers, a healthy group would get one message for each round of timeouts.
 * Times are monotonic milliseconds.
 */
export class RetryLimit {
  /** How many retries run, or wait for a handler. */
  active = 0;
  #until = Number.NEGATIVE_INFINITY;

  /** How many more retries to ask for, if the application has so many handlers. */
  wanted(handlers: number, now: number): number {
    if (handlers < 2 || now >= this.#until) return Number.POSITIVE_INFINITY;
    return Math.max(0, handlers - Math.ceil(handlers / FREE_PART) - this.active);
  }

  /** Notes the end of a retry, or of a first attempt that failed. */
  ended(begunAt: number, now: number): void {
    if (now - begunAt >= SLOW_MILLISECONDS) this.#until = now + LIMITED_MILLISECONDS;
  }
}
