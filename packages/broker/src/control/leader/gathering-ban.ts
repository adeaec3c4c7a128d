import { MOVING_LOOKS } from './spread-trial.ts';

/** A topic that was too heavy stays spread for this time. It doubles with each quick repetition. */
const BAN_MILLISECONDS = { first: 60_000, max: 86_400_000 };
/** After a topic was gathered for this time, its next ban is short again. */
const CALM_MILLISECONDS = 600_000;
/** A ban gives way when the work has been clearly lower for this part of the ban's length. */
const PATIENCE_PART = 1 / 30;
/** A clearly lower load is at most this part. Spreading alone can halve the load of callers. */
const LOAD_PART_MAX = 1 / 3;
/** A node that works at most this part of the time could also do the work of two others. */
const BUSY_PART_QUIET = 0.3;
/** A busier node must be at this part of its peak since the leaders moved, and below a limit. */
const BUSY_FALL = 0.75;
const BUSY_PART_MAX = 0.6;

/** Why a topic was spread. */
export interface Overload {
  /** The topic's load per second at that moment. */
  readonly load: number;
  /** True if the node was too busy, although the load was within its limit. */
  readonly isBusyOnly: boolean;
  /** For how long the topic had been gathered. */
  readonly gatheredMilliseconds: number;
}

/**
 * Keeps a topic spread after an overload, so that a load near a limit seldom moves leaders. The ban
 * gives way while the work is clearly lower. Each return that ends in another overload doubles the
 * next ban, so waves cause no more moves than a steady load. Times are monotonic milliseconds.
 */
export class GatheringBan {
  readonly #overload: Overload;
  readonly #milliseconds: number;
  readonly #until: number;
  #looks = 0;
  /** The most that the node has worked in each of two looks in a row, since the leaders moved. */
  #busyPartPeak = 0;
  #busyPartBefore = 0;
  /** The last look that did not find the work clearly lower. */
  #heavyAt: number;

  /** `before` is the topic's previous ban. */
  constructor(now: number, overload: Overload, before: GatheringBan | null) {
    const isRepeated = before !== null && overload.gatheredMilliseconds < CALM_MILLISECONDS;
    this.#overload = overload;
    this.#milliseconds = isRepeated
      ? Math.min(2 * before.#milliseconds, BAN_MILLISECONDS.max)
      : BAN_MILLISECONDS.first;
    this.#until = now + this.#milliseconds;
    this.#heavyAt = now;
  }

  holds(now: number): boolean {
    return now < this.#until && now - this.#heavyAt < PATIENCE_PART * this.#milliseconds;
  }

  /** Takes the topic's present load, and the part of the time that the node worked. */
  look(now: number, load: number, busyPart: number): void {
    const isMoving = ++this.#looks <= MOVING_LOOKS;
    if (!isMoving) {
      // After a single busy look, such as for an image, a steady load must not count as fallen.
      this.#busyPartPeak = Math.max(this.#busyPartPeak, Math.min(busyPart, this.#busyPartBefore));
      this.#busyPartBefore = busyPart;
    }
    if (isMoving || !this.#isClearlyLower(load, busyPart)) this.#heavyAt = now;
  }

  #isClearlyLower(load: number, busyPart: number): boolean {
    if (load <= LOAD_PART_MAX * this.#overload.load) return true;
    // Consumers and other topics can have made the node busy, and their work is not in this load.
    const fallenTo = Math.min(BUSY_FALL * this.#busyPartPeak, BUSY_PART_MAX);
    return this.#overload.isBusyOnly && busyPart <= Math.max(fallenTo, BUSY_PART_QUIET);
  }
}
