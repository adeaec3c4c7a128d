import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import type { GroupNumber } from '../group-key.ts';
import { GroupCounts } from './group-counts.ts';
import {
  copyRow,
  GROUP,
  groupIn,
  hasHash,
  type IdRow,
  indexKey,
  newRow,
  ROW_WORDS,
  setWindow,
  stampIn,
} from './id-row.ts';

/** Rows or buckets in a page, as a power of two. */
const PAGE_BITS = 10;
const PAGE_SIZE = 1 << PAGE_BITS;
const PAGE_MASK = PAGE_SIZE - 1;
const ROW_BYTES = 4 * ROW_WORDS;
/** A link is a row's running number in these bits, plus 1. So it stays valid when pages leave. */
const LINK_MASK = 2 ** 30 - 1;
const NO_LINK = 0;
/** There is at most one bucket for each row, and at least one for this many. */
const BUCKET_ROWS_MAX = 1.25;
/** A search for some groups first compares these bits of their numbers. */
const SIEVE_MASK = 4_095;
/** Removing a larger part of the rows takes longer than copying the others. */
const REMOVED_PART_MAX = 1 / 3;

interface Page {
  /** The first word of a removed row is 0. */
  rows: Int32Array;
  /** True if an image may still read `rows`. */
  isShared: boolean;
  /** For each row, the link to the next one of its bucket. */
  readonly links: Int32Array;
}

/**
 * Rows of ids in the order of their arrival, with an index by group and hash.
 *
 * A row takes 40 bytes, its link 4, and its bucket up to 4. The index grows and shrinks by one
 * bucket at a time (linear hashing), so it is never rebuilt. A page is freed with its last row.
 */
export class IdQueue {
  size = 0;
  /** So many of the first rows have passed {@link check}. */
  checkedCount = 0;
  readonly #pages: Page[] = [];
  /** The running number of the first page's first row. Places count from that row. */
  #base = 0;
  /** The place of the first row, which is never a removed one, and the place after the last. */
  #head = 0;
  #tail = 0;
  /** The place of the first row that has not passed {@link check}, or the tail. */
  #unchecked = 0;
  /** Pages with the first link of each bucket. */
  readonly #buckets: Int32Array[] = [];
  #bucketCount = 1;
  /** The lowest bits that can number all buckets. */
  #bucketMask = 0;
  readonly #bucketsMin: number;
  readonly #counts: GroupCounts;
  readonly #row: IdRow = newRow();

  /** The indexes don't shrink below `slotsMin`. That suits a queue that often runs empty. */
  constructor(slotsMin = 8) {
    this.#bucketsMin = slotsMin;
    this.#counts = new GroupCounts(slotsMin);
  }

  get memoryBytes(): number {
    const pages = this.#pages.length * (ROW_BYTES + 4) + this.#buckets.length * 4;
    return pages * PAGE_SIZE + this.#counts.memoryBytes;
  }

  countOf(group: GroupNumber): number {
    return this.#counts.of(group);
  }

  groupsAbove(count: number): GroupNumber[] {
    return this.#counts.above(count);
  }

  /** The group's row with the hash that begins at `ids[from]`. */
  find(group: GroupNumber, ids: Int32Array, from: number): IdRow | null {
    if (this.size === 0) return null;
    let link = this.#firstIn(this.#bucketOf(indexKey(ids, from, group)));
    for (; link !== NO_LINK; link = this.#linkAfter(link)) {
      const row = this.#rowAt(this.#placeOf(link));
      if (hasHash(row, ids, from) && groupIn(row) === group) return row;
    }
    return null;
  }

  first(): IdRow | null {
    return this.size === 0 ? null : this.#rowAt(this.#head);
  }

  firstUnchecked(): IdRow | null {
    return this.checkedCount === this.size ? null : this.#rowAt(this.#unchecked);
  }

  /** Counts the row {@link firstUnchecked} as checked, and can mark it as held. */
  check(marksHeld: boolean): void {
    const place = this.#unchecked++;
    if (marksHeld) {
      this.#ownPage(place);
      const row = this.#rowAt(place);
      setWindow(row, stampIn(row), true);
    }
    this.checkedCount++;
    this.#trim();
  }

  /**
   * How many ranges of `length` places it takes to cover the unchecked rows up to the first one
   * that fails `passes`. It reads only the first row of each range, so the answer can be too high.
   */
  uncheckedRanges(length: number, passes: (row: IdRow) => boolean): number {
    let count = 0;
    for (let place = this.#unchecked; place < this.#tail; place += length) {
      if (!this.#isRemoved(place) && !passes(this.#rowAt(place))) break;
      count++;
    }
    return count;
  }

  /** Shows each row to `onRow`, which must not change the queue. */
  each(onRow: (row: IdRow) => void): void {
    for (let place = this.#head; place < this.#tail; place++)
      if (!this.#isRemoved(place)) onRow(this.#rowAt(place));
  }

  /** Reads up to `count` rows at even distances, and at least the first one. */
  sample<T>(count: number, read: (row: IdRow) => T): T[] {
    const samples: T[] = [];
    const distance = Math.ceil((this.#tail - this.#head) / count);
    for (let place = this.#head; place < this.#tail; place += distance)
      if (!this.#isRemoved(place)) samples.push(read(this.#rowAt(place)));
    return samples;
  }

  /** Adds a copy of a row that is not part of this queue. */
  push(row: IdRow): void {
    if (this.#tail === this.#pages.length * PAGE_SIZE) {
      const rows = new Int32Array(PAGE_SIZE * ROW_WORDS);
      this.#pages.push({ rows, isShared: false, links: new Int32Array(PAGE_SIZE) });
    }
    if (this.#buckets.length === 0) this.#buckets.push(new Int32Array(PAGE_SIZE));
    const place = this.#tail++;
    copyRow(row, this.#rowAt(place));
    this.#link(place);
    this.#counts.raise(groupIn(row));
    if (++this.size > BUCKET_ROWS_MAX * this.#bucketCount) this.#addBucket();
  }

  /** Removes the first row. */
  shift(): void {
    this.#unlist(this.#head++);
    this.#trim();
  }

  /** Undoes the last {@link push}. Don't use it for a queue that goes into images. */
  pop(): void {
    this.#unlist(--this.#tail);
  }

  /**
   * Removes the first `countMax` rows of some groups, and shows each to `onRow` first. It may read
   * all rows.
   */
  take(groups: ReadonlySet<GroupNumber>, onRow?: (row: IdRow) => void, countMax: number = this.size): void {
    let left = 0;
    for (const group of groups) left += this.countOf(group);
    left = Math.min(left, countMax);
    if (left === 0) return;
    const sieve = new Uint8Array(SIEVE_MASK + 1);
    for (const group of groups) sieve[group & SIEVE_MASK] = 1;
    for (let place = this.#head; left > 0; place++) {
      place = this.#nextIn(sieve, place);
      if (!groups.has(groupIn(this.#rowAt(place)))) continue;
      onRow?.(this.#rowAt(place));
      this.#unlist(place);
      this.#ownPage(place).rows[(place & PAGE_MASK) * ROW_WORDS] = 0;
      left--;
    }
    this.#trim();
  }

  /**
   * The queue to use from now on, without the group's rows. If the group has many rows, it copies
   * the others: removing millions one by one would take as long as an election timeout.
   */
  without(group: GroupNumber): IdQueue {
    if (this.countOf(group) <= REMOVED_PART_MAX * this.size) {
      this.take(new Set([group]));
      return this;
    }
    const rest = new IdQueue(this.#bucketsMin);
    rest.#reserve(this.size - this.countOf(group));
    for (let place = this.#head; place < this.#tail; place++) {
      if (this.#isRemoved(place) || groupIn(this.#rowAt(place)) === group) continue;
      rest.push(this.#rowAt(place));
      if (place < this.#unchecked) rest.check(false);
    }
    return rest;
  }

  /** Returns a function that writes the rows as they are now: v rows, then their words. */
  image(): (writer: ByteWriter) => Generator<void> {
    const { size } = this;
    const [head, tail] = [this.#head, this.#tail];
    const pages = this.#pages.map(({ rows }) => rows);
    for (const page of this.#pages) page.isShared = true;
    return function* (writer) {
      writer.varint(size);
      // Replicas have their pages at different rows, but must cut equal chunks.
      for (let place = head, written = 0; place < tail; place++) {
        const rows = pages[place >>> PAGE_BITS] as Int32Array;
        const at = (place & PAGE_MASK) * ROW_WORDS;
        if (rows[at] === 0) continue;
        for (let word = 0; word < ROW_WORDS; word++) writer.u32((rows[at + word] as number) >>> 0);
        if (++written % 64 === 0) yield;
      }
    };
  }

  /** Adds the rows that {@link image} wrote. */
  *read(reader: ByteReader): Generator<void> {
    const row = newRow();
    for (let left = reader.varint(); left > 0; left--) {
      for (let word = 0; word < ROW_WORDS; word++) row.rows[word] = reader.u32();
      this.push(row);
      if (left % 64 === 0) yield;
    }
  }

  /** The first place from `from` on with a row whose group passes the sieve. There must be one. */
  #nextIn(sieve: Uint8Array, from: number): number {
    for (let place = from; ; ) {
      const { rows } = this.#pages[place >>> PAGE_BITS] as Page;
      for (let at = (place & PAGE_MASK) * ROW_WORDS + GROUP; at < rows.length; at += ROW_WORDS, place++)
        if (rows[at - GROUP] !== 0 && sieve[(rows[at] as number) & SIEVE_MASK] === 1) return place;
    }
  }

  #rowAt(place: number): IdRow {
    const row = this.#row;
    row.rows = (this.#pages[place >>> PAGE_BITS] as Page).rows;
    row.at = (place & PAGE_MASK) * ROW_WORDS;
    return row;
  }

  /** The page of a place, which no image reads any more. */
  #ownPage(place: number): Page {
    const page = this.#pages[place >>> PAGE_BITS] as Page;
    if (page.isShared) page.rows = page.rows.slice();
    page.isShared = false;
    return page;
  }

  #isRemoved(place: number): boolean {
    const { rows, at } = this.#rowAt(place);
    return rows[at] === 0;
  }

  /** Moves both marks past removed rows, and frees the pages before the first row. */
  #trim(): void {
    while (this.#head < this.#tail && this.#isRemoved(this.#head)) this.#head++;
    this.#unchecked = Math.max(this.#unchecked, this.#head);
    while (this.#unchecked < this.#tail && this.#isRemoved(this.#unchecked)) this.#unchecked++;
    while (this.#head >= PAGE_SIZE) {
      this.#pages.shift();
      this.#base = (this.#base + PAGE_SIZE) & LINK_MASK;
      this.#head -= PAGE_SIZE;
      this.#tail -= PAGE_SIZE;
      this.#unchecked -= PAGE_SIZE;
    }
  }

  /** Takes a row out of the index and the counts. */
  #unlist(place: number): void {
    const bucket = this.#bucketAt(place);
    const link = this.#linkTo(place);
    let before = this.#firstIn(bucket);
    if (before === link) this.#setFirstIn(bucket, this.#linkAfter(link));
    else {
      while (this.#linkAfter(before) !== link) before = this.#linkAfter(before);
      this.#setLinkAfter(before, this.#linkAfter(link));
    }
    this.#counts.lower(groupIn(this.#rowAt(place)));
    if (place < this.#unchecked) this.checkedCount--;
    if (--this.size < this.#bucketCount && this.#bucketCount > this.#bucketsMin) this.#removeBucket();
  }

  #link(place: number): void {
    const bucket = this.#bucketAt(place);
    const link = this.#linkTo(place);
    this.#setLinkAfter(link, this.#firstIn(bucket));
    this.#setFirstIn(bucket, link);
  }

  /** Gives a new queue the buckets for `count` rows, so that none of them is linked twice. */
  #reserve(count: number): void {
    this.#buckets.push(new Int32Array(PAGE_SIZE));
    while (count > BUCKET_ROWS_MAX * this.#bucketCount) this.#addBucket();
  }

  /** The new bucket takes its rows from the one with the same lower bits. */
  #addBucket(): void {
    const added = this.#bucketCount++;
    if (added > this.#bucketMask) this.#bucketMask = 2 * this.#bucketMask + 1;
    if ((added & PAGE_MASK) === 0) this.#buckets.push(new Int32Array(PAGE_SIZE));
    this.#linkAgain(added & (this.#bucketMask >>> 1));
  }

  #removeBucket(): void {
    const removed = --this.#bucketCount;
    if (removed === (this.#bucketMask >>> 1) + 1) this.#bucketMask >>>= 1;
    this.#linkAgain(removed);
    if ((removed & PAGE_MASK) === 0) this.#buckets.pop();
  }

  #linkAgain(bucket: number): void {
    let link = this.#firstIn(bucket);
    this.#setFirstIn(bucket, NO_LINK);
    while (link !== NO_LINK) {
      const next = this.#linkAfter(link);
      this.#link(this.#placeOf(link));
      link = next;
    }
  }

  #bucketOf(key: number): number {
    const bucket = key & this.#bucketMask;
    return bucket < this.#bucketCount ? bucket : key & (this.#bucketMask >>> 1);
  }

  #bucketAt(place: number): number {
    const row = this.#rowAt(place);
    return this.#bucketOf(indexKey(row.rows, row.at, groupIn(row)));
  }

  #firstIn(bucket: number): number {
    return (this.#buckets[bucket >>> PAGE_BITS] as Int32Array)[bucket & PAGE_MASK] as number;
  }

  #setFirstIn(bucket: number, link: number): void {
    (this.#buckets[bucket >>> PAGE_BITS] as Int32Array)[bucket & PAGE_MASK] = link;
  }

  #linkTo(place: number): number {
    return ((this.#base + place) & LINK_MASK) + 1;
  }

  #placeOf(link: number): number {
    return (link - 1 - this.#base) & LINK_MASK;
  }

  #linkAfter(link: number): number {
    const place = this.#placeOf(link);
    return (this.#pages[place >>> PAGE_BITS] as Page).links[place & PAGE_MASK] as number;
  }

  #setLinkAfter(link: number, next: number): void {
    const place = this.#placeOf(link);
    (this.#pages[place >>> PAGE_BITS] as Page).links[place & PAGE_MASK] = next;
  }
}
