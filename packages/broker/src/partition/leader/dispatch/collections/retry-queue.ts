import type { GroupKey } from '../../../state/group-key.ts';
import { DelayHeap } from './delay-heap.ts';

/**
 * Queues due retries, and gives the one with the oldest head first. It does so in rounds, in which
 * each group has at most one turn. Otherwise old groups that postpone for ever would starve the rest.
 */
export class RetryQueue {
  /** In both heaps, the offset of a group's head stands for its time. */
  #round = new DelayHeap();
  #next = new DelayHeap();
  /** The groups that have had their turn in this round. */
  readonly #served = new Set<GroupKey>();
  /** A newer head than this waits for the next round, so that each round ends. -1: no round runs. */
  #roundNewest = -1;
  #nextNewest = -1;

  get length(): number {
    return this.#round.ends.size + this.#next.ends.size;
  }

  has(key: GroupKey): boolean {
    return this.#round.ends.has(key) || this.#next.ends.has(key);
  }

  /** `hasTurn`: the group's turn had come, but it could not use it. A key that waits keeps its place. */
  push(key: GroupKey, offset: number, hasTurn = false): void {
    if (this.has(key)) return;
    if (hasTurn || (offset <= this.#roundNewest && !this.#served.has(key))) {
      this.#round.set(key, offset);
    } else {
      this.#next.set(key, offset);
      this.#nextNewest = Math.max(this.#nextNewest, offset);
    }
  }

  /** Returns NO_KEY if the queue is empty. */
  shift(): GroupKey {
    if (this.#round.ends.size === 0) {
      [this.#round, this.#next] = [this.#next, this.#round];
      [this.#roundNewest, this.#nextNewest] = [this.#nextNewest, -1];
    }
    const key = this.#round.takeDue(Number.MAX_SAFE_INTEGER);
    this.#served.add(key);
    if (this.#round.ends.size === 0) {
      this.#served.clear();
      this.#roundNewest = -1;
    }
    return key;
  }
}
