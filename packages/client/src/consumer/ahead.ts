/** A group's next task has twice as many calls after a task that took less than this time. */
const FAST_MILLISECONDS = 5;
/** The same for steps. Their commits keep the node busy, so it often reads a result late. */
const FAST_STEPS_MILLISECONDS = 20;
/** With this limit, a task ends well within the 100 ms after which a worker gives it back. */
const TRIP_MILLISECONDS_MAX = 30;
/** The groups that are remembered while they wait for their next delivery. */
const REMEMBERED_GROUPS_MAX = 4_096;
/** A group with fewer calls is not worth remembering. Each group of one message has 2. */
const REMEMBERED_CALLS_MIN = 3;
/** The steps of a task are to have this size at most. A worker gives the rest back at 1 MiB. */
const STEPS_BYTES_TARGET: number = 256 * 1024;

/**
 * Decides for how many calls of a remote handler a group's task has messages. The number begins at
 * 1 and doubles. So if a message kills workers, each crash at least halves the distance to it.
 */
export class Ahead {
  readonly #remembered = new Map<string, number>();

  /** The calls for the first task of a group that enters the pool. */
  first(key: string): number {
    if (this.#remembered.size === 0) return 1;
    return this.#remembered.get(key) ?? 1;
  }

  /**
   * The calls for the next task. The last one had `calls` of the `allowed` ones. It took `elapsed`
   * milliseconds, of which `trip` may have been the way to the worker and back.
   */
  next(allowed: number, calls: number, elapsed: number, trip: number, hasSteps: boolean): number {
    const fast = hasSteps ? FAST_STEPS_MILLISECONDS : FAST_MILLISECONDS;
    const milliseconds = elapsed - Math.min(trip, TRIP_MILLISECONDS_MAX);
    if (milliseconds < fast) return Math.max(allowed, 2 * calls);
    return Math.max(1, Math.min(calls, Math.floor((2 * fast * calls) / milliseconds)));
  }

  /** How many of the `allowed` calls the next task has, after a step of so many `bytes`. */
  afterStep(allowed: number, bytes: number): number {
    return Math.min(allowed, Math.ceil(STEPS_BYTES_TARGET / bytes));
  }

  /** The group leaves the pool, because it has no more messages here. */
  left(key: string, calls: number): void {
    if (this.#remembered.size >= REMEMBERED_GROUPS_MAX) this.#remembered.clear();
    if (calls >= REMEMBERED_CALLS_MIN) this.#remembered.set(key, calls);
    else if (this.#remembered.size > 0) this.#remembered.delete(key);
  }
}
