/** From this feature level, every node takes the `stream_number` of an `open`. */
const STREAM_NUMBERS_LEVEL = 10;
/** How often to ask if a cluster of a lower level has been upgraded. */
const ASK_MILLISECONDS = 60_000;

/** Numbers a consumer's streams, so that a node can refuse one that its replacement overtook. */
export class StreamNumbers {
  #isEnabled = false;
  #last = 0;
  #askAt = 0;

  /** The number of the next stream, or 0 for a cluster that would refuse it. */
  next(): number {
    return this.#isEnabled ? ++this.#last : 0;
  }

  /** True if it is time to ask for the cluster's level. */
  needsLevel(now: number): boolean {
    return !this.#isEnabled && now >= this.#askAt;
  }

  /** The level 0 is no answer. A cluster's level never falls, but a node can lag. */
  learn(featureLevel: number, now: number): void {
    if (featureLevel >= STREAM_NUMBERS_LEVEL) this.#isEnabled = true;
    else if (featureLevel > 0) this.#askAt = now + ASK_MILLISECONDS;
  }

  /** Call it if the cluster might be a new one, which can have a lower level. */
  forgetLevel(): void {
    this.#isEnabled = false;
    this.#askAt = 0;
  }
}
