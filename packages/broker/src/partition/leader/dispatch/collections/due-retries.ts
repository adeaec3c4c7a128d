import type { GroupKey } from '../../../state/group-key.ts';
import { KeyQueue } from './queues.ts';

export const FEW_FAILURES_MAX = 2;

/**
 * Queues the groups that wait for their next attempt. Heads with few failures get every second
 * turn, so that a passing error does not wait behind all groups of a long outage.
 */
export class DueRetries {
  readonly #few = new KeyQueue();
  readonly #many = new KeyQueue();
  #lastHadFew = false;

  get length(): number {
    return this.#few.length + this.#many.length;
  }

  has(key: GroupKey): boolean {
    return this.#few.has(key) || this.#many.has(key);
  }

  push(key: GroupKey, failures: number): void {
    (failures <= FEW_FAILURES_MAX ? this.#few : this.#many).push(key);
  }

  /** Returns NO_KEY if the queue is empty. */
  shift(): GroupKey {
    this.#lastHadFew = this.#many.length === 0 || (this.#few.length > 0 && !this.#lastHadFew);
    return (this.#lastHadFew ? this.#few : this.#many).shift();
  }
}
