import type { Clock } from '@seriatim/multiraft';

/** A node is idle when it has stored no message for this long. */
const IDLE_MILLISECONDS = 500;
/** A heavy load, for each millisecond: about 40,000 small messages or 8 MB in a second. */
const HEAVY_LOAD = 8 * 1024;
/** The load of a group that comes into memory. So 4,000 in a second are a heavy load. */
const GROUP_LOAD = 2 * 1024;
/** A burst is no heavy load while it is smaller than a heavy load of this duration. */
const BURST_MILLISECONDS = 300;
/** A heavy load counts for at most this long after its end. */
const HEAVY_MILLISECONDS_MAX = 300;
/** Background work rests this many times as long as it has worked. */
const REST_FACTOR = 4;
/** Timers can't wait for less. */
const REST_MILLISECONDS_MIN = 1;
/** A slice can seem long because the process was paused. */
const REST_MILLISECONDS_MAX = 250;

/**
 * Decides when the background work of a node rests. A send needs about ten turns of the event
 * loops, so even short slices delay it much if each turn has one. See decision 052.
 */
export class BackgroundPace {
  readonly #clock: Clock;
  #loadedAt = Number.NEGATIVE_INFINITY;
  /** When the load so far would have ended at the rate {@link HEAVY_LOAD}. */
  #drainedAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call it when a replica has stored messages. `load` has the unit of `loadOf`. */
  note(load: number, newGroups: number): void {
    const now = this.#clock.now();
    const drainedAt = Math.max(this.#drainedAt, now) + (load + newGroups * GROUP_LOAD) / HEAVY_LOAD;
    this.#loadedAt = now;
    this.#drainedAt = Math.min(drainedAt, now + BURST_MILLISECONDS + HEAVY_MILLISECONDS_MAX);
  }

  /** False on an idle node. False also under a heavy load, with which the work must keep up. */
  get isNeeded(): boolean {
    const now = this.#clock.now();
    return now - this.#loadedAt < IDLE_MILLISECONDS && this.#drainedAt - now < BURST_MILLISECONDS;
  }

  /** Calls `resume` after the rest that this much work needs, or at once. */
  rest(workMilliseconds: number, resume: () => void): void {
    const milliseconds = REST_FACTOR * workMilliseconds;
    if (milliseconds < REST_MILLISECONDS_MIN || !this.isNeeded) resume();
    else this.#clock.after(Math.min(Math.round(milliseconds), REST_MILLISECONDS_MAX), resume);
  }
}
