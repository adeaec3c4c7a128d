/** Checks order, loss and repeats. Its memory holds only the open orders. */

/** The events of an order have the numbers from 1 to this. The last one is a timer. */
export const ORDER_STEPS = 8;
const COMPLETE = 'complete';

/**
 * What a step emits for an event, after `handled` earlier ones. A handler can run twice, so only
 * an emit shows what the broker has committed.
 */
export function receiptFor(handled: number, event: number): string | undefined {
  if (event !== handled + 1) return `got event ${event} after ${handled} events`;
  return event === ORDER_STEPS ? COMPLETE : undefined;
}

/** Expects exactly one receipt for each order, which says that all its events came in order. */
export class OrderChecker {
  begun = 0;
  completed = 0;
  readonly #open = new Set<string>();
  readonly #report: (problem: string) => void;

  constructor(report: (problem: string) => void) {
    this.#report = report;
  }

  get open(): number {
    return this.#open.size;
  }

  /** Returns the name of a new order. */
  begin(): string {
    const order = `order-${++this.begun}`;
    this.#open.add(order);
    return order;
  }

  receive(order: string, receipt: string): void {
    const wasOpen = this.#open.delete(order);
    if (receipt !== COMPLETE) this.#report(`${order} ${receipt}`);
    else if (wasOpen) this.completed++;
    else this.#report(`${order} has a receipt too many`);
  }

  finish(): void {
    const [oldest] = this.#open;
    if (oldest !== undefined) this.#report(`orders without a receipt: ${this.open}, first ${oldest}`);
  }
}
