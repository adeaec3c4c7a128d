/** A producer may always have this many bytes in flight, and one more request. */
const BYTES_MIN: number = 256 * 1024;
const SMALL_BYTES_MAX: number = 4 * 1024;
/** A request is quick if it takes less than this part of an attempt's timeout. */
const QUICK_PART = 4;

/**
 * How many bytes a producer dares to have in flight. Requests share the link. On a slow one, too
 * many would all reach their timeout and begin again, and none would ever arrive.
 */
export class SendWindow {
  readonly #quickMilliseconds: number;
  #bytes = BYTES_MIN;

  constructor(attemptTimeoutMilliseconds: number) {
    this.#quickMilliseconds = attemptTimeoutMilliseconds / QUICK_PART;
  }

  /**
   * How large the next request may be; 0: it must wait. A partition that `isIdle` may always send a
   * little, so that a stuck request does not stop all others.
   */
  requestBytesMax(bytesInFlight: number, isIdle: boolean): number {
    if (bytesInFlight < this.#bytes) return Number.POSITIVE_INFINITY;
    return isIdle ? SMALL_BYTES_MAX : 0;
  }

  /** A request has ended after `milliseconds`. `bytesInFlight` includes it. */
  ended(bytesInFlight: number, milliseconds: number, answered: boolean): void {
    if (milliseconds >= this.#quickMilliseconds) this.#bytes = Math.max(BYTES_MIN, this.#bytes / 2);
    else if (answered) this.#bytes = Math.max(this.#bytes, 2 * bytesInFlight);
  }
}
