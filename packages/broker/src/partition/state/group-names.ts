import { Column, type KeySnapshot, KeyTable } from '@seriatim/storage';

/** The names of a partition's groups by row, and the number + 1 of the group in each row. */
export interface NamesSnapshot {
  readonly keys: KeySnapshot;
  readonly numbers: Column;
}

/**
 * The names and numbers of the groups in a partition's memory. Each of these groups has a *row* in
 * the tables. A sleeping group keeps its number but not its row, so the tables stay small.
 */
export class GroupNames {
  /** All groups in memory have lower numbers. */
  numbersEnd = 0;
  readonly #keys: KeyTable;
  /** The group's number + 1 for each row; 0: the row is free. */
  readonly #numbers = new Column('u32');
  /** Finds the row of each group whose number differs from its row. */
  readonly #displaced: KeyTable;
  readonly #number = new Uint32Array(1);
  readonly #numberBytes = new Uint8Array(this.#number.buffer);
  /** The last result of {@link rowOf}. Callers ask for one group several times in a row. */
  #lastGroup = -1;
  #lastRow = -1;
  /** No lower row is free. */
  #freeFrom = 0;

  /** `seed`: as in KeyTable. */
  constructor(seed?: number) {
    this.#keys = new KeyTable(seed);
    this.#displaced = new KeyTable(seed);
  }

  get size(): number {
    return this.#keys.size;
  }

  /** -1: the group is not in memory. */
  rowOf(group: number): number {
    if (group === this.#lastGroup) return this.#lastRow;
    this.#lastGroup = group;
    this.#lastRow = this.#search(group);
    return this.#lastRow;
  }

  /** -1: the row is free. */
  groupIn(row: number): number {
    const group = row >= 0 && row < this.#keys.end ? this.#numbers.get(row) - 1 : -1;
    this.#lastGroup = group;
    this.#lastRow = group < 0 ? -1 : row;
    return group;
  }

  has(group: number): boolean {
    return this.rowOf(group) >= 0;
  }

  /** The number of the group `bytes[start, end)`, or -1. Does not allocate. */
  find(bytes: Uint8Array, start: number, end: number): number {
    return this.groupIn(this.#keys.find(bytes, start, end));
  }

  /** A group's name, valid until the next change. */
  view(group: number): Uint8Array {
    return this.#keys.view(this.rowOf(group));
  }

  firstFreeRow(): number {
    this.#freeFrom = this.#keys.firstFree(this.#freeFrom);
    return this.#freeFrom;
  }

  /** Puts a group into a free row. */
  add(row: number, group: number, bytes: Uint8Array, start: number, end: number): void {
    this.#keys.add(row, bytes, start, end);
    this.numbersEnd = Math.max(this.numbersEnd, group + 1);
    this.#numbers.reserve(row + 1);
    this.#numbers.set(row, group + 1);
    this.#number[0] = group;
    if (row !== group) this.#displaced.add(row, this.#numberBytes, 0, this.#numberBytes.length);
    this.#lastGroup = group;
    this.#lastRow = row;
  }

  /** Keeps a group's name, but {@link find} no longer finds it. */
  unlist(group: number): void {
    this.#keys.unlist(this.rowOf(group));
  }

  remove(group: number): void {
    const row = this.rowOf(group);
    this.#keys.remove(row);
    this.#numbers.set(row, 0);
    if (row !== group) this.#displaced.remove(row);
    this.#freeFrom = Math.min(this.#freeFrom, row);
    this.#lastRow = -1;
  }

  /** See KeyTable.reserve. */
  reserve(rows: number): void {
    this.#keys.reserve(rows);
  }

  /** Later changes do not affect the result. */
  snapshot(): NamesSnapshot {
    return { keys: this.#keys.snapshot(), numbers: this.#numbers.copy() };
  }

  #search(group: number): number {
    if (group < 0) return -1;
    if (group < this.#keys.end && this.#numbers.get(group) === group + 1) return group;
    if (this.#displaced.size === 0) return -1;
    this.#number[0] = group;
    return this.#displaced.find(this.#numberBytes, 0, this.#numberBytes.length);
  }
}
