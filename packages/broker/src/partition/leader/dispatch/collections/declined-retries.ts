import type { GroupKey } from '../../../state/group-key.ts';
import { FEW_FAILURES_MAX } from './due-retries.ts';

/**
 * The retries that wait for a consumer who takes one. As in DueRetries, heads with few failures get
 * every second turn. A group keeps its place until it is deleted, because it might need a read.
 */
export class DeclinedRetries implements Iterable<GroupKey> {
  readonly #few = new Set<GroupKey>();
  readonly #many = new Set<GroupKey>();
  #lastHadFew = false;

  get size(): number {
    return this.#few.size + this.#many.size;
  }

  has(key: GroupKey): boolean {
    return this.#few.has(key) || this.#many.has(key);
  }

  add(key: GroupKey, failures: number): void {
    if (!this.has(key)) (failures <= FEW_FAILURES_MAX ? this.#few : this.#many).add(key);
  }

  /** Ends the group's wait, which counts as a turn of its kind. */
  delete(key: GroupKey): void {
    if (this.#few.delete(key)) this.#lastHadFew = true;
    else if (this.#many.delete(key)) this.#lastHadFew = false;
  }

  /** Gives the keys in the order of their turns. Keys may be deleted meanwhile. */
  *[Symbol.iterator](): Generator<GroupKey> {
    const [first, second] = this.#lastHadFew ? [this.#many, this.#few] : [this.#few, this.#many];
    const others = second.values();
    for (const key of first) {
      yield key;
      const other = others.next();
      if (other.done !== true) yield other.value;
    }
    yield* others;
  }
}
