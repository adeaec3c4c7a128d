import { type GroupKey, NO_KEY } from '../../../state/group-key.ts';

/** A smaller heap is never built again. */
const REBUILT_LENGTH_MIN = 64;

/**
 * Keeps delayed groups in a binary heap, ordered by the end of their delay. A cancelled delay stays
 * in the heap until its end, or until most delays in the heap are cancelled ones.
 */
export class DelayHeap {
  readonly #times: number[] = [];
  readonly #keys: GroupKey[] = [];
  readonly #waits = new Map<GroupKey, number>();

  /** The earliest end in the heap, or Infinity if the heap is empty. */
  get nextTime(): number {
    return this.#times[0] ?? Number.POSITIVE_INFINITY;
  }

  /** The end of each delay, by the group's key. */
  get ends(): ReadonlyMap<GroupKey, number> {
    return this.#waits;
  }

  /** When the group's delay ends, or undefined if the group is not delayed. */
  get(key: GroupKey): number | undefined {
    return this.#waits.get(key);
  }

  set(key: GroupKey, time: number): void {
    this.#waits.set(key, time);
    this.#insert(key, time);
    if (this.#times.length < Math.max(REBUILT_LENGTH_MIN, 2 * this.#waits.size)) return;
    this.#times.length = 0;
    this.#keys.length = 0;
    for (const [waiting, end] of this.#waits) this.#insert(waiting, end);
  }

  #insert(key: GroupKey, time: number): void {
    let at = this.#times.length;
    while (at > 0) {
      const above = (at - 1) >> 1;
      if ((this.#times[above] as number) <= time) break;
      this.#place(at, above);
      at = above;
    }
    this.#times[at] = time;
    this.#keys[at] = key;
  }

  cancel(key: GroupKey): void {
    this.#waits.delete(key);
  }

  /** Removes a group whose delay has ended and returns its key. Returns NO_KEY if there is none. */
  takeDue(now: number): GroupKey {
    while ((this.#times[0] ?? Number.POSITIVE_INFINITY) <= now) {
      const time = this.#times[0] as number;
      const key = this.#keys[0] as GroupKey;
      this.#removeFirst();
      if (this.#waits.get(key) !== time) continue;
      this.#waits.delete(key);
      return key;
    }
    return NO_KEY;
  }

  #removeFirst(): void {
    const time = this.#times.pop() as number;
    const key = this.#keys.pop() as GroupKey;
    const length = this.#times.length;
    if (length === 0) return;
    let at = 0;
    for (;;) {
      let below = 2 * at + 1;
      if (below >= length) break;
      if (below + 1 < length && (this.#times[below + 1] as number) < (this.#times[below] as number)) below++;
      if ((this.#times[below] as number) >= time) break;
      this.#place(at, below);
      at = below;
    }
    this.#times[at] = time;
    this.#keys[at] = key;
  }

  #place(to: number, from: number): void {
    this.#times[to] = this.#times[from] as number;
    this.#keys[to] = this.#keys[from] as GroupKey;
  }
}
