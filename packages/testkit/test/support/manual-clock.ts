import type { Clock } from '@seriatim/multiraft';

interface Timer {
  readonly at: number;
  readonly run: () => void;
}

interface Settings {
  readonly time: number;
  readonly wall: number;
  /** False: only a test moves the wall clock. */
  readonly wallRuns: boolean;
  /** What runs the tasks of `soon`: a timer without delay, the event loop, or `turn()`. */
  readonly soon: 'timer' | 'event loop' | 'turn';
}

/** For code that waits for promises and files. */
export const REAL_TURNS: Settings = {
  time: 1_000,
  wall: 1_700_000_000_000,
  wallRuns: true,
  soon: 'event loop',
};
/** For tests that decide each step. */
export const MANUAL_TURNS: Settings = { ...REAL_TURNS, wallRuns: false, soon: 'turn' };

/** Lets promises and real turns of the event loop run, as far as a few turns go. */
export async function settle(): Promise<void> {
  for (let turn = 0; turn < 8; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** The clock of all unit tests. Time stands still until a test moves it. */
export class ManualClock implements Clock {
  time: number;
  /** The wall clock; if it runs, its value at time 0. */
  wall: number;
  /** Milliseconds by which timers fire too early. */
  earliness = 0;
  readonly #settings: Settings;
  readonly #soon: (() => void)[] = [];
  readonly #timers = new Set<Timer>();

  constructor(settings: Settings = { time: 0, wall: 0, wallRuns: true, soon: 'timer' }) {
    this.time = settings.time;
    this.wall = settings.wall;
    this.#settings = settings;
  }

  now(): number {
    return this.time;
  }

  wallTime(): number {
    return this.#settings.wallRuns ? this.wall + this.time : this.wall;
  }

  after(milliseconds: number, run: () => void): () => void {
    const timer = { at: this.time + Math.max(0, milliseconds) - this.earliness, run };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  soon(run: () => void): void {
    if (this.#settings.soon === 'event loop') setImmediate(run);
    else if (this.#settings.soon === 'timer') this.after(0, run);
    else this.#soon.push(run);
  }

  /** The number of timers that are set. */
  get timers(): number {
    return this.#timers.size;
  }

  /** Runs what `soon` has put off, and what that puts off. */
  turn(): void {
    while (this.#soon.length > 0) for (const run of this.#soon.splice(0)) run();
  }

  /** Runs the next timer at its time. Returns false if none is due by `end`. */
  step(end = Number.POSITIVE_INFINITY): boolean {
    let next: Timer | undefined;
    for (const timer of this.#timers) if (next === undefined || timer.at < next.at) next = timer;
    if (next === undefined || next.at > end) return false;
    this.#timers.delete(next);
    this.time = Math.max(this.time, next.at);
    next.run();
    return true;
  }

  /** Moves time on, and runs each timer at its time. Promises do not run in between. */
  advance(milliseconds: number): void {
    const end = this.time + milliseconds;
    while (this.step(end)) this.turn();
    this.time = end;
  }

  /** Moves time on at once, and then runs what is due. */
  jump(milliseconds: number): void {
    this.time += milliseconds;
    this.advance(0);
  }

  /** Moves time on in steps of 10 ms, and lets promises run in between. */
  async pass(milliseconds: number): Promise<void> {
    const end = this.time + milliseconds;
    await settle();
    while (this.time < end) {
      this.jump(Math.min(end - this.time, 10));
      await settle();
    }
  }
}
