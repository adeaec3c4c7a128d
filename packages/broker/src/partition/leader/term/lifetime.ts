import type { Clock } from '@seriatim/multiraft';
import { invariant } from '../../../runtime/invariant.ts';
import { Listeners } from '../../../runtime/listeners.ts';
import { succeeds } from './refusals.ts';

const NOTHING = (): void => {};

/** Owns the timers of something that ends. Its parts then need no stop flags of their own. */
export class Lifetime {
  readonly #clock: Pick<Clock, 'after' | 'soon'>;
  /** The functions that cancel the running timers. Empty after the end. */
  readonly #timers = new Set<() => void>();
  readonly #endListeners = new Listeners();
  #ended = false;

  constructor(clock: Pick<Clock, 'after' | 'soon'>) {
    this.#clock = clock;
  }

  /** Check it after an `await`, before you change what outlives this lifetime. */
  get ended(): boolean {
    return this.#ended;
  }

  /** Cancels all timers, and then calls the listeners of {@link onEnd}. */
  end(): void {
    if (this.#ended) return;
    this.#ended = true;
    for (const cancel of this.#timers) cancel();
    this.#timers.clear();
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
      this.#timers.delete(cancel);
      run();
    });
    this.#timers.add(cancel);
    return () => {
      if (this.#timers.delete(cancel)) cancel();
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

  /**
   * If the end comes first, the promise never settles, so the task that waits for it stops there.
   * Use it only in background tasks: a caller would get no answer.
   */
  pause(milliseconds: number): Promise<void> {
    return new Promise((resolve) => this.after(milliseconds, resolve));
  }

  /**
   * Repeats `attempt` until it is not refused. Stops at the end, as {@link pause} does. If an event
   * should cut the pause short, use {@link after}, which can be cancelled.
   */
  async retry(pauseMilliseconds: number, attempt: () => Promise<unknown>): Promise<void> {
    while (!(await succeeds(attempt()))) await this.pause(pauseMilliseconds);
  }
}
