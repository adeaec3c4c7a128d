import type { Time } from './time.ts';

/** The size of a slice. Beside other traffic, slices begin small, because new code runs slowly. */
const SLICE_TIMERS = { min: 16, max: 128 };
/** Beside other traffic, a slice should hold the event loop for this time. */
const SLICE_MILLISECONDS = 1.5;
/** Beside other traffic, firing takes one of this many parts of the event loop's time. */
const TIME_PARTS = 5;
/** The part grows with `timersPerSecondMax`, and is the whole time at this value. */
const WHOLE_TIME_PER_SECOND = 100_000;
/** Timers that are this late no longer give way to other traffic, or they might never catch up. */
const LATE_MILLISECONDS_MAX = 30_000;
/** A slice can seem longer because of a collection, or because the process was paused. */
const WORK_MILLISECONDS_MAX = 10;
/** Other traffic counts for this time after its last message. */
const TRAFFIC_MILLISECONDS = 500;

/**
 * Says how many timers the partitions of a node may fire, and when. On an idle node only
 * `timersPerSecondMax` limits them. A send needs about ten turns of the event loops. So beside
 * other traffic, slices are short, and most turns have none.
 */
export class TimerPace {
  readonly #clock: Pick<Time, 'now'>;
  readonly #perSecondMax: number;
  /** When the slices so far are within the limits again. */
  #pacedUntil = 0;
  #trafficUntil = 0;
  /** A node's first slices are its slowest, so they get the same care as beside traffic. */
  #hasBegun = false;
  #hurriedUntil = 0;
  #shortSlice = SLICE_TIMERS.min;

  constructor(clock: Pick<Time, 'now'>, perSecondMax: number) {
    this.#clock = clock;
    this.#perSecondMax = perSecondMax;
  }

  /** An entry takes no further group when it has this many timers. */
  get sliceTimers(): number {
    return this.#givesWay ? this.#shortSlice : SLICE_TIMERS.max;
  }

  /** Call it when a replica without due timers has stored messages, while the load is light. */
  noteTraffic(): void {
    this.#trafficUntil = this.#clock.now() + TRAFFIC_MILLISECONDS;
  }

  /**
   * Counts a slice on which the event loop has worked since `begunAt`. Returns the time from which
   * its partition may fire the next one. Both times are monotonic. `lateMilliseconds` is the age of
   * the partition's backlog, or 0 if it has none.
   */
  fired(count: number, begunAt: number, lateMilliseconds = 0): number {
    const now = this.#clock.now();
    if (!this.#hasBegun) this.noteTraffic();
    this.#hasBegun = true;
    if (lateMilliseconds >= LATE_MILLISECONDS_MAX) this.#hurriedUntil = now + TRAFFIC_MILLISECONDS;
    const work = Math.min(now - begunAt, WORK_MILLISECONDS_MAX);
    const parts = Math.min(TIME_PARTS, WHOLE_TIME_PER_SECOND / this.#perSecondMax);
    const share = this.#givesWay ? parts * work : 0;
    const cost = Math.max(share, (1_000 * count) / this.#perSecondMax);
    this.#pacedUntil = Math.max(this.#pacedUntil, begunAt) + cost;
    if (count >= this.#shortSlice) {
      const fitting = Math.floor((count * SLICE_MILLISECONDS) / work);
      this.#shortSlice = Math.max(SLICE_TIMERS.min, Math.min(fitting, 2 * count, SLICE_TIMERS.max));
    }
    return this.#pacedUntil;
  }

  get #givesWay(): boolean {
    const now = this.#clock.now();
    return !this.#hasBegun || (now < this.#trafficUntil && now >= this.#hurriedUntil);
  }
}
