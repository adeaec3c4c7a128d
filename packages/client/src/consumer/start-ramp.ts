import type { ClientClock } from '../contracts/ports.ts';

/** After handlers have blocked for this long, the next few start one by one, with pauses. */
const LONG_STALL_MILLISECONDS = 1_000;
const CAREFUL_STEP_MILLISECONDS = 100;
const CAREFUL_STEPS = 10;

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
  /** Steps with a pause that are left. A handler that ends without a stall ends them. */
  #carefulSteps = 0;
  /** True if a handler has ended in the current stall. */
  #blocked = false;

  /** `onMore` is called when more handlers may start. */
  constructor(clock: ClientClock, onMore: () => void) {
    this.#clock = clock;
    this.#onMore = onMore;
  }

  /** True if a handler may start now. Otherwise it plans the next step. */
  take(): boolean {
    if (this.#allowed > 0) {
      this.#allowed--;
      return true;
    }
    if (this.#planned) return false;
    this.#planned = true;
    const next = (): void => {
      this.#planned = false;
      this.#step = this.#carefulSteps > 0 ? 1 : this.#step * 2;
      this.#carefulSteps = Math.max(0, this.#carefulSteps - 1);
      this.#allowed = this.#step;
      this.#onMore();
    };
    if (this.#carefulSteps > 0) this.#clock.schedule(CAREFUL_STEP_MILLISECONDS, next, 'pause');
    else this.#clock.soon(next);
    return false;
  }

  /** A handler has ended. Unless that was `inStall`, another one may take its place at once. */
  ended(inStall: boolean): void {
    this.#blocked = inStall;
    if (inStall) return;
    this.#allowed ||= 1;
    this.#carefulSteps = 0;
  }

  /** No handler waits for its start. */
  rest(): void {
    this.#step = 1;
    this.#allowed = Math.min(this.#allowed, 1);
  }

  stalled(milliseconds: number): void {
    if (this.#blocked && milliseconds >= LONG_STALL_MILLISECONDS) this.#carefulSteps = CAREFUL_STEPS;
    this.#blocked = false;
    this.#step = 1;
    this.#allowed = 1;
  }
}
