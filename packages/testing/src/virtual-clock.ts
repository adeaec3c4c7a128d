// Tests may replace the global timers with fake ones. These imports stay real.
import { setImmediate, setTimeout } from 'node:timers';

/** After so many turns of the event loop, a timer fires although other work is ready. */
const BUSY_TURNS_MAX = 200;

interface Timer {
  readonly at: number;
  readonly isWeak: boolean;
  readonly isIdle: boolean;
  readonly run: () => void;
}

/**
 * Time that stands still unless somebody waits for it. While anybody holds the clock, it jumps from
 * timer to timer. Other work that is ready comes first.
 */
export class VirtualClock {
  /** While this returns true, time that passes by itself is no faster than real time. */
  isSlowed: () => boolean = () => false;
  /** A timer that holds the clock `weakly` does not take it to this time. */
  weakLimit: () => number = () => Number.POSITIVE_INFINITY;
  /** Called while the limit keeps such a timer from firing. */
  onWeakLimit: () => void = () => {};
  readonly #startedAt = Date.now();
  #now = 0;
  #end = Number.POSITIVE_INFINITY;
  /** Sorted by time. Timers with the same time are in the order of their creation. */
  readonly #timers: Timer[] = [];
  #holds = 0;
  /** Number of running calls of {@link steer}. */
  #steerers = 0;
  /** Tasks of {@link soon} that have not run yet. */
  #ready = 0;
  #busyTurns = 0;
  #isRunning = false;
  readonly #waiters: (() => void)[] = [];

  /** Milliseconds since the clock was created. */
  now(): number {
    return this.#now;
  }

  /** Milliseconds since 1970. It starts at the real time. */
  wallTime(): number {
    return this.#startedAt + Math.floor(this.#now);
  }

  /** When the next timer is due. Infinity: there is none. */
  get nextTime(): number {
    return this.#timers[0]?.at ?? Number.POSITIVE_INFINITY;
  }

  /**
   * Runs `run` after so many milliseconds. With `holds`, time passes by itself until then. With
   * `idly`, it does so only outside of {@link steer} and {@link still}. The returned function
   * cancels the timer.
   */
  after(milliseconds: number, run: () => void, holds: boolean | 'weakly' | 'idly'): () => void {
    const release = holds === true ? this.hold() : () => {};
    const timer = {
      // Whole milliseconds, so that rounding errors can't make a timer fire too early.
      at: this.#now + Math.max(0, Math.ceil(milliseconds)),
      isWeak: holds === 'weakly',
      isIdle: holds === 'idly',
      run: (): void => {
        release();
        run();
      },
    };
    this.#timers.splice(this.#timers.findLastIndex(({ at }) => at <= timer.at) + 1, 0, timer);
    this.#wake();
    return () => {
      release();
      const index = this.#timers.indexOf(timer);
      if (index >= 0) this.#timers.splice(index, 1);
    };
  }

  /** Runs `run` in the next turn of the event loop. */
  soon(run: () => void): void {
    this.#ready++;
    setImmediate(() => {
      this.#ready--;
      run();
    });
  }

  /** Lets time pass until the returned function is called. */
  hold(): () => void {
    let isHeld = true;
    this.#holds++;
    this.#wake();
    return () => {
      if (isHeld) this.#holds--;
      isHeld = false;
    };
  }

  /** Runs work that decides itself how much time passes. */
  async steer(work: () => Promise<void>): Promise<void> {
    this.#steerers++;
    try {
      await work();
    } finally {
      this.#steerers--;
      this.#wake();
    }
  }

  /** Sets the clock forward. Timers before `time` fire late. */
  jumpTo(time: number): void {
    this.#now = Math.max(this.#now, time);
    this.#wake();
  }

  /** No timer fires later than so many milliseconds from now. */
  endAfter(milliseconds: number): void {
    this.#end = this.#now + milliseconds;
  }

  /** Resolves when no task is ready, no timer is due, and nobody holds the clock. */
  still(): Promise<void> {
    this.#wake();
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  get #hasIdleTimer(): boolean {
    return this.#timers.some(({ isIdle }) => isIdle);
  }

  #releaseWaiters(): void {
    if (this.#waiters.length > 0 && this.#hasIdleTimer) this.#wake();
    for (const resolve of this.#waiters.splice(0)) resolve();
  }

  #wake(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    setImmediate(() => this.#step());
  }

  /**
   * Fires at most one timer, so that the promises of each settle before the next one. `hasWaited`:
   * a real millisecond has passed since the last step.
   */
  #step(hasWaited = false): void {
    this.#isRunning = false;
    const timer = this.#timers[0];
    const weak = this.#timers.find(({ isWeak }) => isWeak);
    const isIdlyHeld = this.#steerers + this.#waiters.length === 0 && this.#hasIdleTimer;
    const isHeld = this.#holds > 0 || isIdlyHeld || (weak !== undefined && weak.at < this.weakLimit());
    const isDue = timer !== undefined && timer.at <= (isHeld ? this.#end : this.#now);
    if (!isHeld && weak !== undefined) this.onWeakLimit();
    if (!isDue || (this.#ready > 0 && ++this.#busyTurns <= BUSY_TURNS_MAX)) {
      if (this.#ready > 0) this.#wake();
      else this.#releaseWaiters();
      return;
    }
    if (timer.at > this.#now && this.isSlowed()) {
      if (hasWaited) this.jumpTo(this.#now + 1);
      else {
        this.#isRunning = true;
        setTimeout(() => this.#step(true), 1);
      }
      return;
    }
    this.#busyTurns = 0;
    this.#timers.shift();
    this.jumpTo(timer.at);
    timer.run();
  }
}
