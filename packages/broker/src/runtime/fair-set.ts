/** A bounded set whose items have owners. One owner can't crowd out the others. */
export class FairSet<Item> {
  readonly #sizeMax: number;
  /** Owners in the order of their turns; their items with the oldest first. */
  readonly #owners = new Map<string, Set<Item>>();
  #size = 0;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  get size(): number {
    return this.#size;
  }

  /** Adds an item. A full set evicts and returns the oldest item of the owner that has most. */
  add(owner: string, item: Item): Item | undefined {
    const own = this.#owners.get(owner) ?? new Set<Item>();
    if (own.has(item)) return undefined;
    this.#owners.set(owner, own.add(item));
    if (++this.#size <= this.#sizeMax) return undefined;
    let largest = { owner, items: new Set<Item>() };
    for (const [one, items] of this.#owners)
      if (items.size > largest.items.size) largest = { owner: one, items };
    const [oldest] = largest.items;
    this.delete(largest.owner, oldest as Item);
    return oldest;
  }

  delete(owner: string, item: Item): void {
    const items = this.#owners.get(owner);
    if (items?.delete(item) !== true) return;
    this.#size--;
    if (items.size === 0) this.#owners.delete(owner);
  }

  /** Removes and returns the oldest item of the owner whose turn it is. */
  take(): Item | undefined {
    for (const [owner, items] of this.#owners) {
      const [oldest] = items;
      this.#owners.delete(owner);
      this.#owners.set(owner, items);
      this.delete(owner, oldest as Item);
      return oldest;
    }
    return undefined;
  }

  *[Symbol.iterator](): Generator<Item> {
    for (const items of this.#owners.values()) yield* items;
  }
}
