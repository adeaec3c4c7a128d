/**
 * The first `count` of many items in the order of `compare`, without keeping or sorting all of
 * them.
 */
export class FirstItems<T> {
  readonly #count: number;
  readonly #compare: (a: T, b: T) => number;
  #kept: T[] = [];

  constructor(count: number, compare: (a: T, b: T) => number) {
    this.#count = count;
    this.#compare = compare;
  }

  add(item: T): void {
    this.#kept.push(item);
    if (this.#kept.length >= 2 * this.#count + 64) this.#kept = this.take();
  }

  /** The items, sorted. */
  take(): T[] {
    return this.#kept.sort(this.#compare).slice(0, this.#count);
  }
}
