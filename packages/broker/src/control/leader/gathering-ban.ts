import type { AppliedLoad } from '../../contracts/traffic.ts';
import { isNearBulk } from './bulk-load.ts';
import { MOVING_LOOKS } from './spread-trial.ts';

/** The work must be clearly lower for this time. It doubles with each quick repetition. */
const PATIENCE_MILLISECONDS = { first: 2_000, max: 3_600_000 };
/** After a topic was gathered for this time, that time is short again. */
const CALM_MILLISECONDS = 600_000;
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
  /** `bytes`: the node had too much to send. `busy`: its event loop had no rest. */
  readonly cause: 'bulk' | 'bytes' | 'busy';
  /** For how long the topic had been gathered. */
  readonly gatheredMilliseconds: number;
}

/**
 * Keeps a topic spread after an overload. The ban gives way only while the work is clearly lower,
 * so a steady load moves no leader back. Each return that ends in another overload doubles the
 * next wait, so waves soon move none either. Times are monotonic milliseconds.
 */
export class GatheringBan {
  readonly #overload: Overload;
  readonly #milliseconds: number;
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
      ? Math.min(2 * before.#milliseconds, PATIENCE_MILLISECONDS.max)
      : PATIENCE_MILLISECONDS.first;
    this.#heavyAt = now;
  }

  holds(now: number): boolean {
    return now - this.#heavyAt < this.#milliseconds;
  }

  /** True if the look at `now` did not find the work clearly lower. */
  isHeavyAt(now: number): boolean {
    return this.#heavyAt === now;
  }

  /** Takes the topic's present load, and the part of the time that the node worked. */
  look(now: number, rate: AppliedLoad, busyPart: number): void {
    const isMoving = ++this.#looks <= MOVING_LOOKS;
    if (!isMoving) {
      // After a single busy look, such as for an image, a steady load must not count as fallen.
      this.#busyPartPeak = Math.max(this.#busyPartPeak, Math.min(busyPart, this.#busyPartBefore));
      this.#busyPartBefore = busyPart;
    }
    if (isMoving || !this.#isClearlyLower(rate, busyPart)) this.#heavyAt = now;
  }

  #isClearlyLower(rate: AppliedLoad, busyPart: number): boolean {
    if (rate.load <= LOAD_PART_MAX * this.#overload.load) return true;
    if (this.#overload.cause === 'bulk') return !isNearBulk(rate);
    // Consumers and other topics can have made the node busy, and their work is not in this load.
    const fallenTo = Math.min(BUSY_FALL * this.#busyPartPeak, BUSY_PART_MAX);
    return this.#overload.cause === 'busy' && busyPart <= Math.max(fallenTo, BUSY_PART_QUIET);
  }
}
