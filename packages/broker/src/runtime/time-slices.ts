/**
 * Keeps long walks over many rows from blocking the event loop. All walks of one kind share
 * {@link SLICE_MILLISECONDS} of a turn. Everything else runs between two turns.
 */
import type { Clock } from '@seriatim/multiraft';
import type { BackgroundPace } from './background-pace.ts';
import { SIZES } from './sizes.ts';
import type { Time } from './time.ts';

/** Time that all walks of one kind together may use in one turn of the event loop. */
const SLICE_MILLISECONDS = 5;
/** The same for walks that rest between their slices. */
const PACED_SLICE_MILLISECONDS = 1;
/** Waiting walks that can share the slice of one turn. */
const WALKS_PER_TURN_MAX = 64;

/** Lets a simulation decide when walks yield and rest. Its clock stands still while code runs. */
export interface Interruptions {
  /** Answers {@link TimeSlices.over}. */
  isOver(): boolean;
  /** Calls `resume` in a later turn. Each walk rests alone, so walks can overtake each other. */
  rest(resume: () => void): void;
}

/**
 * Shares time between walks. A walk calls `if (slices.over) await slices.next();` for each row.
 * Data that it read before the `await` may be out of date afterwards.
 */
export class TimeSlices {
  /** Null: the walks never rest. See {@link paceBackground}. */
  pace: Pick<BackgroundPace, 'isNeeded' | 'note' | 'rest'> | null = null;
  /** Null on a real node. See {@link interruptWalks}. */
  interruptions: Interruptions | null = null;
  readonly #clock: Time;
  readonly #waiting: (() => void)[] = [];
  /** When this turn's slice ends; null if no walk has begun in this turn. */
  #end: number | null = null;
  /** When a walk last asked whether the slice is over. Later time in the turn is not the walks'. */
  #askedAt = 0;
  /** See {@link charge}. */
  #charged = 0;

  constructor(clock: Time) {
    this.#clock = clock;
  }

  /** True while the walks rest between their slices. They should then take small steps. */
  get isPaced(): boolean {
    return this.pace?.isNeeded ?? false;
  }

  /** True when the walk has to wait for its next turn. */
  get over(): boolean {
    if (this.interruptions !== null) return this.interruptions.isOver();
    const now = this.#clock.now();
    this.#end ??= this.#begin(now);
    this.#askedAt = now;
    return now + this.#charged >= this.#end;
  }

  /** Adds the time of work that this slice causes elsewhere, if the walks rest. */
  charge(milliseconds: number): void {
    this.#askedAt = this.#clock.now();
    if (this.isPaced) this.#charged += milliseconds;
  }

  /** Resolves in a later turn. Walks that wait take turns, and keep their kind of work. */
  next(): Promise<void> {
    const { interruptions } = this;
    if (interruptions !== null) return new Promise((resolve) => interruptions.rest(resolve));
    this.#end ??= this.#begin(this.#clock.now());
    const { work } = this.#clock;
    const kind = work?.current ?? 'other';
    return new Promise((resolve) =>
      this.#waiting.push(() => {
        work?.begin(kind);
        resolve();
      }),
    );
  }

  /**
   * Calls `take` for each row below `count()`, in as many turns as needed. It goes from the last
   * row to the first. If rows are removed meanwhile, later ones move down. So a row may be visited
   * twice, but none is missed.
   */
  async each(
    count: () => number,
    take: (row: number) => void,
    next = (): Promise<void> => this.next(),
  ): Promise<void> {
    for (let row = count() - 1; row >= 0; row--) {
      if (row % SIZES.walkRows === 0 && this.over) await next();
      if (row < count()) take(row);
    }
  }

  /** Takes all steps, in as many turns as needed. A short walk ends before this method returns. */
  async run<Result>(steps: Generator<void, Result>): Promise<Result> {
    for (let count = 1; ; count++) {
      const step = steps.next();
      if (step.done === true) return step.value;
      if (count % SIZES.walkSteps === 0 && this.over) await this.next();
    }
  }

  #begin(now: number): number {
    this.#clock.soon(() => this.#finish(now));
    // Thousands of readers need little time each, so further walks get what the first one leaves.
    // Each has its own task, because a walk runs only after the task that wakes it.
    for (let left = Math.min(this.#waiting.length, WALKS_PER_TURN_MAX) - 1; left > 0; left--) {
      this.#clock.soon(() => {
        if (this.#waiting.length > 0 && !this.over) this.#waiting.shift()?.();
      });
    }
    return now + (this.isPaced ? PACED_SLICE_MILLISECONDS : SLICE_MILLISECONDS);
  }

  #finish(begunAt: number): void {
    const milliseconds = Math.max(0, this.#askedAt - begunAt) + this.#charged;
    this.#charged = 0;
    this.#end = Number.NEGATIVE_INFINITY;
    if (this.pace === null) this.#resume();
    else this.pace.rest(milliseconds, () => this.#resume());
  }

  #resume(): void {
    const wake = this.#waiting.shift();
    this.#end = wake === undefined ? null : this.#begin(this.#clock.now());
    wake?.();
  }
}

/**
 * Walks of one kind do not wait for those of another: a thousand long lists must not stop readers
 * and producers. `upkeep` is a node's regular walks over all topics or shards.
 */
export type WalkKind =
  | 'lists'
  | 'records'
  | 'metrics'
  | 'upkeep'
  | 'background'
  | 'images'
  | 'surveys'
  | 'backlogs';

const ofClock = new WeakMap<Time, Readonly<Record<WalkKind, TimeSlices>>>();

/** The slices of the node that has this clock. */
export function timeSlices(clock: Time, kind: WalkKind = 'lists'): TimeSlices {
  return slicesOf(clock)[kind];
}

/** For simulations: hands the decisions of all walks of a node to `of(kind)`. */
export function interruptWalks(clock: Time, of: (kind: WalkKind) => Interruptions): void {
  for (const [kind, slices] of Object.entries(slicesOf(clock))) slices.interruptions = of(kind as WalkKind);
}

function slicesOf(clock: Time): Readonly<Record<WalkKind, TimeSlices>> {
  let slices = ofClock.get(clock);
  if (slices === undefined) {
    slices = {
      lists: new TimeSlices(clock),
      records: new TimeSlices(clock),
      metrics: new TimeSlices(clock),
      upkeep: new TimeSlices(clock),
      background: new TimeSlices(clock),
      images: new TimeSlices(clock),
      surveys: new TimeSlices(clock),
      backlogs: new TimeSlices(clock),
    };
    ofClock.set(clock, slices);
  }
  return slices;
}

/**
 * Lets the work rest that no new message waits for. Scrapes and upkeep must end soon, so
 * they rest only as long as they work, but under any load.
 */
export function paceBackground(clock: Clock, pace: BackgroundPace): void {
  for (const kind of ['background', 'images', 'backlogs'] as const) timeSlices(clock, kind).pace = pace;
  const rest = (workMilliseconds: number, resume: () => void): void => {
    if (workMilliseconds < PACED_SLICE_MILLISECONDS / 2) resume();
    else clock.after(PACED_SLICE_MILLISECONDS, resume);
  };
  for (const kind of ['metrics', 'upkeep'] as const)
    timeSlices(clock, kind).pace = { isNeeded: true, note: () => {}, rest };
}
