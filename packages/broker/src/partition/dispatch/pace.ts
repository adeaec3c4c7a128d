/** A consumer is quick if it settles its groups within this many milliseconds. */
const QUICK_MILLISECONDS = 50;
/** Groups that a quick consumer is given at a time, at most. */
const GROUPS_MAX = 128;

/**
 * How many groups a consumer is given at a time, although others could take some of them. Each
 * response costs the broker and the client more than a small message does, so hundreds of quick
 * consumers get many groups in turn instead of one group each. The number doubles as long as a
 * consumer settles all of them at once. A slow consumer gets one, and the others go to those that
 * are free.
 */
export class Pace {
  #groups = 1;
  #held = 0;
  #given = 0;
  #since = 0;

  /** Groups that it may have now. */
  get groups(): number {
    return this.#held === 0 ? this.#groups : 1;
  }

  /** It holds one group more. */
  took(now: number): void {
    if (this.#held === 0) this.#given = 0;
    this.#held++;
    this.#given++;
    this.#since = now;
  }

  /** It holds one group less. */
  freed(now: number): void {
    this.#held--;
    if (this.#held > 0) return;
    if (now - this.#since > QUICK_MILLISECONDS) this.#groups = 1;
    else if (this.#given >= this.#groups) this.#groups = Math.min(GROUPS_MAX, this.#groups * 2);
  }
}
