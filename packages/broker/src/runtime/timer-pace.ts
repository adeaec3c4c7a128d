import type { Time } from './time.ts';

/** The size of a slice. Beside other traffic, slices begin small, because new code runs slowly. */
const SLICE_TIMERS = { min: 16, max: 128 };
/** Beside other traffic, a slice should hold the event loop for this time. */
const SLICE_MILLISECONDS = 1.5;
/** Beside other traffic, firing takes one of this many parts of the event loop's time. */
const TIME_PARTS = 5;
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
  #shortSlice = SLICE_TIMERS.min;

  constructor(clock: Pick<Time, 'now'>, perSecondMax: number) {
    this.#clock = clock;
    this.#perSecondMax = perSecondMax;
  }

  /** An entry takes no further group when it has this many timers. */
  get sliceTimers(): number {
    return this.#hasTraffic ? this.#shortSlice : SLICE_TIMERS.max;
  }

  /** Call it when a replica without due timers has stored messages. */
  noteTraffic(): void {
    this.#trafficUntil = this.#clock.now() + TRAFFIC_MILLISECONDS;
  }

  /**
   * Counts a slice on which the event loop has worked since `begunAt`. Returns the time from which
   * its partition may fire the next one. Both times are monotonic.
   */
  fired(count: number, begunAt: number): number {
    const now = this.#clock.now();
    const work = Math.min(now - begunAt, WORK_MILLISECONDS_MAX);
    const share = this.#hasTraffic ? TIME_PARTS * work : 0;
    const cost = Math.max(share, (1_000 * count) / this.#perSecondMax);
    this.#pacedUntil = Math.max(this.#pacedUntil, begunAt) + cost;
    if (count >= this.#shortSlice) {
      const fitting = Math.floor((count * SLICE_MILLISECONDS) / work);
      this.#shortSlice = Math.max(SLICE_TIMERS.min, Math.min(fitting, 2 * count, SLICE_TIMERS.max));
    }
    return this.#pacedUntil;
  }

  get #hasTraffic(): boolean {
    if (!this.#hasBegun) this.noteTraffic();
    this.#hasBegun = true;
    return this.#clock.now() < this.#trafficUntil;
  }
}
