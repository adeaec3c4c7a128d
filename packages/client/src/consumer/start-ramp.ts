import type { ClientClock } from '../ports.ts';

/** After a stall of this length, handlers start {@link CAREFUL_STEP_MILLISECONDS} apart. */
const LONG_STALL_MILLISECONDS = 1_000;
const CAREFUL_STEP_MILLISECONDS = 100;

/**
 * Spreads the starts of handlers over turns of the event loop: one, two, four, and so on. A handler
 * may await something and then block. If all started at once, they would block back to back, and
 * the consumer could not send anything in between.
 */
export class StartRamp {
  readonly #clock: ClientClock;
  readonly #onMore: () => void;
  /** How many handlers may start now, and how many the last step allowed. */
  #allowed = 1;
  #step = 1;
  #planned = false;
  /** True from a long stall until a handler ends without one. */
  #careful = false;

  /** `onMore` is called when more handlers may start. */
  constructor(clock: ClientClock, onMore: () => void) {
    this.#clock = clock;
    this.#onMore = onMore;
  }

  /** True if a handler may start now. Otherwise it plans the next step. */
  take(): boolean {
    if (this.#allowed > 0) return this.#allowed-- > 0;
    if (this.#planned) return false;
    this.#planned = true;
    const next = (): void => {
      this.#planned = false;
      this.#step = this.#careful ? 1 : this.#step * 2;
      this.#allowed = this.#step;
      this.#onMore();
    };
    if (this.#careful) this.#clock.schedule(CAREFUL_STEP_MILLISECONDS, next, 'pause');
    else this.#clock.soon(next);
    return false;
  }

  /** A handler has ended, and has not blocked. Another one may take its place at once. */
  ended(): void {
    this.#allowed ||= 1;
    this.#careful = false;
  }

  /** No handler waits for its start. */
  rest(): void {
    this.#step = 1;
    this.#allowed = Math.min(this.#allowed, 1);
  }

  stalled(milliseconds: number): void {
    this.#careful ||= milliseconds >= LONG_STALL_MILLISECONDS;
    this.#step = 1;
    this.#allowed = 1;
  }
}
