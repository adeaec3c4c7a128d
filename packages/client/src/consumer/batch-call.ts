import { setMaxListeners } from 'node:events';
import type { DeliveredMessage } from './delivery.ts';

/** The messages of one call of a batch handler. They share a signal. */
export class BatchCall {
  readonly messages: DeliveredMessage[] = [];
  /** True if a lease was lost. The handler might have stopped early then, and still return. */
  isLost = false;
  /** The last message of each group. */
  readonly #lasts: DeliveredMessage[] = [];

  /** Leaves out messages that are settled, or may no longer begin. `now`: monotonic milliseconds. */
  constructor(messages: readonly DeliveredMessage[], now: number) {
    const controller = new AbortController();
    // The handler may add a listener for each message.
    setMaxListeners(0, controller.signal);
    const lasts = this.#lasts;
    for (const given of messages) {
      const message = given.enter(controller, now);
      if (message === null) continue;
      this.messages.push(message);
      if (lasts.at(-1)?.lease === message.lease) lasts.pop();
      lasts.push(message);
    }
    for (const { lease, sequence } of lasts) {
      lease.onEnd = () => {
        const isSettledByHandler = lease.ackTo >= sequence || (lease.failure?.sequence ?? 0) > 0;
        if (isSettledByHandler) return;
        this.isLost = true;
        controller.abort(lease.signal.reason);
      };
    }
  }

  acknowledge(): void {
    for (const last of this.#lasts) last.handled();
  }

  /** Unsettled messages wait again. If the consumer `stops`, their groups are given back. */
  end(stops: boolean): void {
    for (const { lease } of this.#lasts) {
      lease.onEnd = null;
      lease.taken = lease.ackTo;
      if (stops || lease.shed) lease.release();
    }
  }
}
