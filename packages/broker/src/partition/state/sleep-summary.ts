import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import { invariant } from '../../runtime/invariant.ts';
import { FIRST_GROUP, type GroupNumber, numberAfter } from './group-key.ts';
import { type LastingRecord, LastingRecords } from './lasting-records.ts';
import type { SleepCommand } from './sleep-record.ts';

/** Numbers are reserved, and groups are counted, in ranges of this size. */
const RANGE = 1_024;

/**
 * What the replicated state keeps about sleeping groups: a few numbers for a thousand groups. Their
 * records are only in the log. A sleeping group has ended when its last offset is removed, unless
 * it has a lasting record.
 */
export class SleepSummary {
  /** Index of the last sleep command; 0: there was none. Each command names the one before it. */
  lastIndex = 0;
  /** The newest time stamp of a message whose group went to sleep. */
  newestTimestamp = 0;
  lasting: LastingRecords = new LastingRecords();
  /** No group with this number or a higher one has slept. */
  numbersEnd: GroupNumber = FIRST_GROUP;
  /** Sleeping groups without a lasting record. Up to {@link RANGE} of them may just have ended. */
  #plainCount = 0;
  /** For each range of group numbers, the live lasting records. */
  #lastingCounts = new Map<number, number>();
  /** For each range of group numbers, the highest last offset of a group that slept. */
  #reserved = new Map<number, number>();
  /** For each range of offsets, the sleeping groups whose last offset is in it. */
  #counts = new Map<number, number>();
  /** For each range of offsets, the highest of these last offsets. */
  #highest = new Map<number, number>();

  /** True once a sleep command was applied. From then on, a group can exist without a route. */
  get hasBegun(): boolean {
    return this.lastIndex > 0;
  }

  /** Sleeping groups and former stays. It can include groups that have ended lately. */
  get count(): number {
    return this.#plainCount + this.lasting.sums.records;
  }

  add(group: GroupNumber, lastOffset: number, lastTimestamp: number): void {
    invariant(lastOffset >= 0, 'a sleeping group has a stored message, with which it ends');
    this.#note(group, lastTimestamp);
    raise(this.#reserved, rangeOf(group), lastOffset);
    raise(this.#highest, rangeOf(lastOffset), lastOffset);
    this.#count(rangeOf(lastOffset), 1);
  }

  /** Call it for a group that wakes. */
  remove(lastOffset: number): void {
    this.#count(rangeOf(lastOffset), -1);
  }

  /** Makes these records of a new sleep command live. */
  addLasting(command: SleepCommand, records: readonly LastingRecord[]): void {
    this.lasting.add(command, records);
    for (const { record } of records) {
      const range = rangeOf(record.group);
      this.#note(record.group, record.lastTimestamp);
      this.#lastingCounts.set(range, (this.#lastingCounts.get(range) ?? 0) + 1);
    }
  }

  /** Call it with a live record. Returns the lowest number that may be free now, or infinity. */
  removeLasting(lasting: LastingRecord): number {
    const range = rangeOf(lasting.record.group);
    const left = (this.#lastingCounts.get(range) ?? 0) - 1;
    this.lasting.remove(lasting);
    if (left > 0) this.#lastingCounts.set(range, left);
    else this.#lastingCounts.delete(range);
    return Math.min(left > 0 ? Number.POSITIVE_INFINITY : range * RANGE, this.#freeDiscarded());
  }

  /** Ends the discarded records before this index. Returns the lowest freed number, or infinity. */
  removeDiscarded(firstIndex: number): number {
    this.lasting.removeBefore(firstIndex);
    return this.#freeDiscarded();
  }

  /** Drops the ranges whose groups have all ended. Returns the lowest freed number, or infinity. */
  removeBefore(lowWatermark: number): GroupNumber {
    let lowest = Number.POSITIVE_INFINITY;
    for (const [range, offset] of this.#reserved) {
      if (offset >= lowWatermark) continue;
      this.#reserved.delete(range);
      lowest = Math.min(lowest, range * RANGE);
    }
    for (const [range, offset] of this.#highest) {
      if (offset < lowWatermark) this.#count(range, -(this.#counts.get(range) ?? 0));
    }
    return lowest as GroupNumber;
  }

  /** True if a sleeping group may have this number, so that no new group can get it. */
  reserves(group: GroupNumber): boolean {
    const range = rangeOf(group);
    return group < this.numbersEnd && (this.#reserved.has(range) || this.#lastingCounts.has(range));
  }

  /** The lowest number from `from` on that is not reserved. */
  firstUnreserved(from: GroupNumber): GroupNumber {
    let group = from;
    while (this.reserves(group))
      group = Math.min((rangeOf(group) + 1) * RANGE, this.numbersEnd) as GroupNumber;
    return group;
  }

  copy(): SleepSummary {
    const copy = Object.assign(new SleepSummary(), this);
    copy.lasting = this.lasting.copy();
    copy.#plainCount = this.#plainCount;
    copy.#lastingCounts = new Map(this.#lastingCounts);
    copy.#reserved = new Map(this.#reserved);
    copy.#counts = new Map(this.#counts);
    copy.#highest = new Map(this.#highest);
    return copy;
  }

  /** Four varints, then three maps: each its size and its pairs. Yields after each pair. */
  *write(writer: ByteWriter): Generator<void> {
    writer.varint(this.lastIndex).varint(this.newestTimestamp);
    writer.varint(this.#plainCount).varint(this.numbersEnd);
    for (const map of [this.#reserved, this.#counts, this.#highest]) yield* writeMap(writer, map);
  }

  static *read(reader: ByteReader): Generator<void, SleepSummary> {
    const summary = new SleepSummary();
    summary.lastIndex = reader.varint();
    summary.newestTimestamp = reader.varint();
    summary.#plainCount = reader.varint();
    summary.numbersEnd = reader.varint() as GroupNumber;
    for (const map of [summary.#reserved, summary.#counts, summary.#highest]) yield* readMap(reader, map);
    return summary;
  }

  /** Writes what {@link write} leaves out: one more map, and the lasting records. */
  *writeLasting(writer: ByteWriter): Generator<void> {
    yield* writeMap(writer, this.#lastingCounts);
    yield* this.lasting.write(writer);
  }

  *readLasting(reader: ByteReader): Generator<void> {
    yield* readMap(reader, this.#lastingCounts);
    yield* this.lasting.read(reader);
  }

  /** The numbers of discarded records are unknown, so they are free only when no record is live. */
  #freeDiscarded(): number {
    if (this.lasting.sums.records > 0 || this.#lastingCounts.size === 0) return Number.POSITIVE_INFINITY;
    this.#lastingCounts.clear();
    return FIRST_GROUP;
  }

  #note(group: GroupNumber, lastTimestamp: number): void {
    this.newestTimestamp = Math.max(this.newestTimestamp, lastTimestamp);
    if (group >= this.numbersEnd) this.numbersEnd = numberAfter(group);
  }

  #count(range: number, change: number): void {
    const count = (this.#counts.get(range) ?? 0) + change;
    this.#plainCount += change;
    this.#counts.set(range, count);
    if (count > 0) return;
    this.#counts.delete(range);
    this.#highest.delete(range);
  }
}

const rangeOf = (number: number): number => Math.floor(number / RANGE);

function raise(map: Map<number, number>, key: number, value: number): void {
  if (value > (map.get(key) ?? -1)) map.set(key, value);
}

function* writeMap(writer: ByteWriter, map: ReadonlyMap<number, number>): Generator<void> {
  writer.varint(map.size);
  for (const [range, value] of map) {
    writer.varint(range).varint(value);
    yield;
  }
}

function* readMap(reader: ByteReader, map: Map<number, number>): Generator<void> {
  for (let left = reader.varint(); left > 0; left--) {
    map.set(reader.varint(), reader.varint());
    yield;
  }
}
