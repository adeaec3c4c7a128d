import type { ReplyRows } from './reply-rows.ts';

/** So many consecutive offsets share a hash table. Building one again takes under 1 ms. */
const RANGE_OFFSETS = 16_384;
const SLOTS_MIN = 8;

interface Range {
  /** Row number minus `base`, plus 1; 0: free. At most half full. */
  slots: Uint32Array;
  base: number;
  used: number;
  /** Rows that have not left the queue. */
  rows: number;
}

/** Finds the row of a subscription and an offset. It follows from the rows, and is in no image. */
export class ReplyIndex {
  readonly #rows: ReplyRows;
  readonly #ranges = new Map<number, Range>();

  constructor(rows: ReplyRows) {
    this.#rows = rows;
  }

  get memoryBytes(): number {
    let bytes = 0;
    for (const { slots } of this.#ranges.values()) bytes += slots.byteLength;
    return bytes;
  }

  /** -1: there is no such row, or its reply is deleted. */
  find(subscription: number, offset: number): number {
    const range = this.#ranges.get(rangeOf(offset));
    if (range === undefined) return -1;
    const { base, slots } = range;
    const rows = this.#rows;
    const mask = slots.length - 1;
    for (let at = hashOf(subscription, offset, mask); slots[at] !== 0; at = (at + 1) & mask) {
      const row = base + (slots[at] as number) - 1;
      if (row < rows.first || rows.offset(row) !== offset) continue;
      if (rows.subscription(row) === subscription && rows.index(row) > 0) return row;
    }
    return -1;
  }

  /** Call it after the row was pushed. */
  add(row: number): void {
    const number = rangeOf(this.#rows.offset(row));
    const range = this.#ranges.get(number) ?? { slots: new Uint32Array(0), base: 0, used: 0, rows: 0 };
    if (range.rows++ === 0) this.#ranges.set(number, range);
    if (2 * (range.used + 1) > range.slots.length) this.#rebuild(range);
    this.#insert(range, row);
  }

  /** Call it before the row leaves the queue. Its slot stays used until the next rebuild. */
  remove(row: number): void {
    const number = rangeOf(this.#rows.offset(row));
    const range = this.#ranges.get(number) as Range;
    if (--range.rows === 0) this.#ranges.delete(number);
    else if (16 * range.rows < range.slots.length) this.#rebuild(range, row + 1);
  }

  #rebuild(range: Range, first: number = this.#rows.first): void {
    const { base, slots } = range;
    let size = SLOTS_MIN;
    while (size < 3 * range.rows) size *= 2;
    range.slots = new Uint32Array(size);
    range.base = first;
    range.used = 0;
    for (const slot of slots)
      if (slot !== 0 && base + slot - 1 >= first) this.#insert(range, base + slot - 1);
  }

  #insert(range: Range, row: number): void {
    const { slots } = range;
    const mask = slots.length - 1;
    let at = hashOf(this.#rows.subscription(row), this.#rows.offset(row), mask);
    while (slots[at] !== 0) at = (at + 1) & mask;
    slots[at] = row - range.base + 1;
    range.used++;
  }
}

const rangeOf = (offset: number): number => Math.floor(offset / RANGE_OFFSETS);

/** Takes the high bits of a product, because they depend on all bits of the key. */
const hashOf = (subscription: number, offset: number, mask: number): number =>
  Math.imul((offset % RANGE_OFFSETS) + subscription * RANGE_OFFSETS, 0x9e37_79b1) >>> Math.clz32(mask);
