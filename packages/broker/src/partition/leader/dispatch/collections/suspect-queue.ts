import type { GroupKey } from '../../../state/group-key.ts';
import { KeyQueue } from './queues.ts';

/** Groups whose head is a suspect and that have no holder. The lightest come first, then the oldest. */
export class SuspectQueue {
  readonly #byWeight = new Map<number, KeyQueue>();

  get length(): number {
    let length = 0;
    for (const queue of this.#byWeight.values()) length += queue.length;
    return length;
  }

  /** A key that waits already keeps its place. With another weight, it comes twice. */
  push(key: GroupKey, weight: number): void {
    const queue = this.#byWeight.get(weight) ?? new KeyQueue();
    this.#byWeight.set(weight, queue);
    queue.push(key);
  }

  /** The next suspect, or null if there is none that fits into `room`. */
  shift(room: number): GroupKey | null {
    const weight = Math.min(...this.#byWeight.keys());
    const queue = this.#byWeight.get(weight);
    if (queue === undefined || weight > room) return null;
    if (queue.length === 1) this.#byWeight.delete(weight);
    return queue.shift();
  }
}
