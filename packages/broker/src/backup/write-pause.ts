import type { Clock } from '@seriatim/multiraft';

/** A pause ends by itself after this time, because the node that asked for it may be gone. */
export const PAUSE_MILLISECONDS_MAX = 250;
/** After a pause, writes flow this many times as long. So retries of a cut can't starve clients. */
const REST_FACTOR = 4;

/** Delays the journal's confirmations while a cut is taken. To Raft it looks like a slow sync. */
export class WritePause {
  /** Resolves when the pause ends; null: there is none. */
  current: Promise<void> | null = null;
  readonly #clock: Clock;
  #unpause: () => void = () => {};
  #restsUntil = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Does nothing during a pause, and shortly after one. */
  begin(): void {
    const clock = this.#clock;
    const began = clock.now();
    if (this.current !== null || began < this.#restsUntil) return;
    const cancel = clock.after(PAUSE_MILLISECONDS_MAX, () => this.end());
    this.current = new Promise((resolve) => {
      this.#unpause = () => {
        cancel();
        this.#restsUntil = clock.now() + REST_FACTOR * Math.min(clock.now() - began, PAUSE_MILLISECONDS_MAX);
        resolve();
      };
    });
  }

  end(): void {
    if (this.current !== null) this.#unpause();
    this.current = null;
  }
}
