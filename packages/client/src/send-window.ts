/** A producer may always have this many bytes in flight, and one more request. */
const BYTES_MIN: number = 256 * 1024;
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

  /** True if another request may begin. */
  allows(bytesInFlight: number): boolean {
    return bytesInFlight < this.#bytes;
  }

  /** A request has ended after `milliseconds`. `bytesInFlight` includes it. */
  ended(bytesInFlight: number, milliseconds: number, answered: boolean): void {
    if (milliseconds >= this.#quickMilliseconds) this.#bytes = Math.max(BYTES_MIN, this.#bytes / 2);
    else if (answered) this.#bytes = Math.max(this.#bytes, 2 * bytesInFlight);
  }
}
