import { Column, type KeySnapshot, KeyTable } from '@seriatim/storage';
import {
  FIRST_GROUP,
  type GroupKey,
  type GroupNumber,
  groupOfKey,
  keyOfGroup,
  NO_GROUP,
  numberAfter,
} from './group-key.ts';

/** The hash table shrinks at this many chains for each group, unless it is small anyway. */
const HEADS_FACTOR_MAX = 32;
const FEW_GROUPS = 256;

/** The names of a partition's groups by row, and the key of the group in each row. */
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
  numbersEnd: GroupNumber = FIRST_GROUP;
  readonly #keys: KeyTable;
  /** The group's key for each row; 0: the row is free. */
  readonly #numbers = new Column('u32');
  /**
   * A hash table of the groups whose number differs from their row. The low bits of a number give
   * the first row + 1 of a chain, and `#chain` gives the next one; 0 ends it. Neighbouring numbers
   * are mostly used together, so this keeps them together in memory.
   */
  #heads = new Uint32Array(1);
  readonly #chain = new Column('u32');
  /** The last result of {@link rowOf}. Callers ask for one group several times in a row. */
  #lastGroup = NO_GROUP;
  #lastRow = -1;
  /** No lower row is free. */
  #freeFrom = 0;

  /** `seed`: as in KeyTable. */
  constructor(seed?: number) {
    this.#keys = new KeyTable(seed);
  }

  get size(): number {
    return this.#keys.size;
  }

  get memoryBytes(): number {
    return (
      this.#keys.memoryBytes + this.#numbers.memoryBytes + this.#chain.memoryBytes + this.#heads.byteLength
    );
  }

  /** -1: the group is not in memory. */
  rowOf(group: GroupNumber): number {
    if (group === this.#lastGroup) return this.#lastRow;
    this.#lastGroup = group;
    this.#lastRow = this.#search(group);
    return this.#lastRow;
  }

  /** NO_GROUP: the row is free. */
  groupIn(row: number): GroupNumber {
    const group =
      row >= 0 && row < this.#keys.end ? groupOfKey(this.#numbers.get(row) as GroupKey) : NO_GROUP;
    this.#lastGroup = group;
    this.#lastRow = group < 0 ? -1 : row;
    return group;
  }

  has(group: GroupNumber): boolean {
    return this.rowOf(group) >= 0;
  }

  /** The number of the group `bytes[start, end)`, or NO_GROUP. Does not allocate. */
  find(bytes: Uint8Array, start: number, end: number): GroupNumber {
    return this.groupIn(this.#keys.find(bytes, start, end));
  }

  /** A group's name, valid until the next change. */
  view(group: GroupNumber): Uint8Array {
    return this.#keys.view(this.rowOf(group));
  }

  firstFreeRow(): number {
    this.#freeFrom = this.#keys.firstFree(this.#freeFrom);
    return this.#freeFrom;
  }

  /** Puts a group into a free row. */
  add(row: number, group: GroupNumber, bytes: Uint8Array, start: number, end: number): void {
    this.#keys.add(row, bytes, start, end);
    if (group >= this.numbersEnd) this.numbersEnd = numberAfter(group);
    this.#numbers.reserve(row + 1);
    this.#numbers.set(row, keyOfGroup(group));
    if (row !== group && this.size > this.#heads.length) this.#linkAll();
    else if (row !== group) this.#link(row, group);
    this.#lastGroup = group;
    this.#lastRow = row;
  }

  /** Keeps a group's name, but {@link find} no longer finds it. */
  unlist(group: GroupNumber): void {
    this.#keys.unlist(this.rowOf(group));
  }

  remove(group: GroupNumber): void {
    const row = this.rowOf(group);
    this.#keys.remove(row);
    this.#numbers.set(row, 0);
    if (row !== group) {
      this.#unlink(row, group);
      this.#chain.set(row, 0);
    }
    if (this.#heads.length > HEADS_FACTOR_MAX * Math.max(this.size, FEW_GROUPS)) this.#linkAll();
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

  #search(group: GroupNumber): number {
    if (group < 0) return -1;
    if (group < this.#keys.end && this.#numbers.get(group) === keyOfGroup(group)) return group;
    let row = (this.#heads[this.#headOf(group)] as number) - 1;
    while (row >= 0 && this.#numbers.get(row) !== keyOfGroup(group)) row = this.#chain.get(row) - 1;
    return row;
  }

  #headOf(group: GroupNumber): number {
    return group & (this.#heads.length - 1);
  }

  #link(row: number, group: GroupNumber): void {
    this.#chain.reserve(row + 1);
    this.#chain.set(row, this.#heads[this.#headOf(group)] as number);
    this.#heads[this.#headOf(group)] = row + 1;
  }

  #unlink(row: number, group: GroupNumber): void {
    let before = (this.#heads[this.#headOf(group)] as number) - 1;
    if (before === row) {
      this.#heads[this.#headOf(group)] = this.#chain.get(row);
      return;
    }
    while (this.#chain.get(before) !== row + 1) before = this.#chain.get(before) - 1;
    this.#chain.set(before, this.#chain.get(row));
  }

  /** Builds the hash table again, with space for at least twice the groups. */
  #linkAll(): void {
    this.#heads = new Uint32Array(2 ** Math.ceil(Math.log2(2 * this.size)));
    for (let row = 0; row < this.#keys.end; row++) {
      const group = groupOfKey(this.#numbers.get(row) as GroupKey);
      if (group >= 0 && group !== row) this.#link(row, group);
    }
  }
}
