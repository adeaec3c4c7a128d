import type { Clock } from '@seriatim/multiraft';
import { invariant } from '../invariant.ts';
import { Listeners } from '../listeners.ts';

const NOTHING = (): void => {};

/** Ends a task whose scope has ended. It is no refusal, so no handler of refusals swallows it. */
export class ScopeEnded extends Error {
  override readonly name = 'ScopeEnded';
}

/**
 * Owns the timers and tasks of something that ends. At the end each wait rejects with
 * {@link ScopeEnded}, so a task needs no stop flag, and its `finally` blocks run.
 */
export class Scope {
  readonly #clock: Pick<Clock, 'after' | 'soon'>;
  /** The functions that cancel the running timers and waits. Empty after the end. */
  readonly #pending = new Set<() => void>();
  readonly #endListeners = new Listeners();
  #ended = false;

  constructor(clock: Pick<Clock, 'after' | 'soon'>) {
    this.#clock = clock;
  }

  /** For code that is called from outside the scope. A task uses {@link wait} instead. */
  get ended(): boolean {
    return this.#ended;
  }

  /** Cancels all timers and waits, and then calls the listeners of {@link onEnd}. */
  end(): void {
    if (this.#ended) return;
    this.#ended = true;
    for (const cancel of this.#pending) cancel();
    this.#pending.clear();
    this.#endListeners.notify();
  }

  /** Calls `listener` at the end. The returned function removes it. */
  onEnd(listener: () => void): () => void {
    invariant(!this.#ended, 'a listener for the end comes before the end');
    return this.#endListeners.add(listener);
  }

  /** Like Clock.after, but `run` is never called after the end. */
  after(milliseconds: number, run: () => void): () => void {
    if (this.#ended) return NOTHING;
    const cancel = this.#clock.after(milliseconds, () => {
      this.#pending.delete(cancel);
      run();
    });
    this.#pending.add(cancel);
    return () => {
      if (this.#pending.delete(cancel)) cancel();
    };
  }

  /** Like Clock.soon, but `run` is never called after the end. */
  soon(run: () => void): void {
    if (this.#ended) return;
    this.#clock.soon(() => {
      if (!this.#ended) run();
    });
  }

  /** Calls `run` after `firstMilliseconds`, and then at each interval until the end. */
  every(milliseconds: number, run: () => void, firstMilliseconds: number = milliseconds): void {
    this.after(firstMilliseconds, () => {
      run();
      this.every(milliseconds, run);
    });
  }

  /** Starts a task now, unless the scope has ended. Any error but the end is a bug. */
  spawn(task: () => Promise<unknown>): void {
    void this.run(task);
  }

  /** Like {@link spawn}, for a caller outside the scope. Resolves when the task has stopped. */
  async run(task: () => Promise<unknown>): Promise<void> {
    if (this.#ended) return;
    try {
      await task();
    } catch (error) {
      if (!(error instanceof ScopeEnded && this.#ended)) throw error;
    }
  }

  /** The outcome of `work`, or {@link ScopeEnded} at the end. The work itself is not cancelled. */
  wait<Result>(work: Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      const cancel = (): void => reject(new ScopeEnded());
      if (this.#ended) cancel();
      else this.#pending.add(cancel);
      work.then(
        (result) => this.#pending.delete(cancel) && resolve(result),
        (error: unknown) => this.#pending.delete(cancel) && reject(error),
      );
    });
  }

  /** If an event should cut the pause short, use {@link after}, which can be cancelled. */
  pause(milliseconds: number): Promise<void> {
    return this.wait(new Promise((resolve) => this.after(milliseconds, resolve)));
  }

  /**
   * Throws {@link ScopeEnded} after the end. A task goes on some microtasks after its wait, and the
   * end can come between. So call this before an effect outside the scope.
   */
  check(): void {
    if (this.#ended) throw new ScopeEnded();
  }

  /** Returns a callback that does nothing after the end. Hot paths use it instead of a promise. */
  guard<Values extends unknown[]>(callback: (...values: Values) => void): (...values: Values) => void {
    return (...values) => {
      if (!this.#ended) callback(...values);
    };
  }
}
