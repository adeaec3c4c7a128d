import type { GroupKey } from '../../../state/group-key.ts';

const CAPACITY_AT_FIRST = 8;
/** An empty queue gives up a larger ring. */
const EMPTY_CAPACITY_MAX = 2_048;

/** A first-in, first-out queue of numbers, in a ring buffer that grows. */
export class NumberQueue<T extends number = number> {
  #ring: Float64Array = new Float64Array(CAPACITY_AT_FIRST);
  #first = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** -1 if the queue is empty. */
  get first(): T {
    return this.#length === 0 ? (-1 as T) : this.#at(0);
  }

  push(value: T): void {
    if (this.#length === this.#ring.length) {
      const larger = new Float64Array(this.#length * 2);
      for (let at = 0; at < this.#length; at++) larger[at] = this.#at(at);
      this.#ring = larger;
      this.#first = 0;
    }
    this.#ring[(this.#first + this.#length++) & (this.#ring.length - 1)] = value;
  }

  /** Returns -1 if the queue is empty. */
  shift(): T {
    if (this.#length === 0) return -1 as T;
    const value = this.#at(0);
    this.#first = (this.#first + 1) & (this.#ring.length - 1);
    this.#length--;
    if (this.#length === 0 && this.#ring.length > EMPTY_CAPACITY_MAX) {
      this.#ring = new Float64Array(CAPACITY_AT_FIRST);
      this.#first = 0;
    }
    return value;
  }

  #at(place: number): T {
    return this.#ring[(this.#first + place) & (this.#ring.length - 1)] as T;
  }
}

/** A first-in, first-out queue of group keys, without duplicates. Urgent keys come first. */
export class KeyQueue {
  readonly #queue = new NumberQueue<GroupKey>();
  readonly #urgent = new NumberQueue<GroupKey>();
  /** The keys that wait, and whether each is urgent. */
  readonly #keys = new Map<GroupKey, boolean>();
  /** How many places in `#queue` each key has given up by becoming urgent. */
  readonly #givenUp = new Map<GroupKey, number>();

  get length(): number {
    return this.#keys.size;
  }

  get hasUrgent(): boolean {
    return this.#urgent.length > 0;
  }

  has(key: GroupKey): boolean {
    return this.#keys.has(key);
  }

  /** A key that waits already keeps its place, unless it becomes urgent. */
  push(key: GroupKey, urgent = false): void {
    const wasUrgent = this.#keys.get(key);
    if (wasUrgent === true || wasUrgent === urgent) return;
    if (wasUrgent === false) this.#givenUp.set(key, (this.#givenUp.get(key) ?? 0) + 1);
    this.#keys.set(key, urgent);
    (urgent ? this.#urgent : this.#queue).push(key);
  }

  /** Returns NO_KEY if the queue is empty. */
  shift(): GroupKey {
    this.#skipGivenUp();
    const key = (this.hasUrgent ? this.#urgent : this.#queue).shift();
    this.#keys.delete(key);
    return key;
  }

  #skipGivenUp(): void {
    while (this.#givenUp.has(this.#queue.first)) {
      const key = this.#queue.shift();
      const left = (this.#givenUp.get(key) as number) - 1;
      if (left === 0) this.#givenUp.delete(key);
      else this.#givenUp.set(key, left);
    }
  }
}
