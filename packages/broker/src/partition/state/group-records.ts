import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import { PagedMap, SharedPages } from '@seriatim/storage';
import type { GroupStatus } from '../../contracts/partition.ts';
import type { GroupNumber } from './group-key.ts';
import type { GroupNames } from './group-names.ts';
import { writerDisplacement } from './writer-displacement.ts';
import type { WriterFences } from './writer-fences.ts';
import {
  GROUP_WRITERS_MAX,
  WRITER_CHECKSUM,
  WRITER_COUNT,
  WRITER_EPOCH,
  WRITER_FIRST_OFFSET,
  WRITER_FIRST_SEQUENCE,
  WRITER_INDEX,
  WRITER_PRODUCER,
  WRITER_SEQUENCE,
  WRITER_STRIDE,
  WRITER_TIMESTAMP,
} from './writer-rows.ts';
import { WriterTable } from './writer-table.ts';

const ROUTE_EPOCH = 0;
const LAST_SEQUENCE = 1;
const LAST_OFFSET = 2;
const LAST_TIMESTAMP = 3;
const INLINE_WRITER = 4;
const STRIDE = INLINE_WRITER + WRITER_STRIDE;
/** Groups in a page, a power of two. */
const PAGE_GROUPS = 256;
const PAGE_SHIFT = 8;
const NO_OFFSET = -1;
/** A group that is not in memory reads as zeros. All pages without a group are this one. */
const NO_PAGE = new Float64Array(PAGE_GROUPS * STRIDE);
const NO_STAYS: readonly Stay[] = [];
/** In place of a slot of the further writers: the row in the record. */
const INLINE_SLOT = -1;
/** An estimate of the heap that the stays of a moved group take. */
const STAYS_BYTES = 200;

/** Sequences of a group that another partition stored before the group moved here. */
export interface Stay {
  readonly partition: number;
  readonly routeEpoch: number;
  readonly firstSequence: number;
  readonly lastSequence: number;
}

/** Where a writer's row is. Valid until the next look-up or change of the records. */
export interface WriterPlace {
  readonly rows: Float64Array;
  readonly at: number;
}

/**
 * The records of a partition's groups: the last sequence, offset and time stamp of each group, and
 * its writers. A record is a row of 104 bytes in a page of numbers. So the garbage collector has
 * nothing to walk, and growing copies nothing. Further writers and stays have tables of their own.
 *
 * The leader of the partition numbers the groups. {@link GroupNames} gives each number a row.
 */
export class GroupRecords {
  #pages = new SharedPages((page: Float64Array) => page.slice());
  #end = 0;
  #writers = new WriterTable();
  /** Pages that take memory. */
  #pageCount = 0;
  /** A further writer on its way into or out of its table. */
  readonly #further = new Float64Array(WRITER_STRIDE);
  #stays = new PagedMap<readonly Stay[]>();
  // One result object, overwritten by each look-up, because look-ups happen for each run.
  readonly #place: { rows: Float64Array; at: number } = { rows: new Float64Array(0), at: 0 };

  readonly #rows: GroupNames;

  constructor(rows: GroupNames) {
    this.#rows = rows;
  }

  /** One above the highest row that was ever in use. */
  get end(): number {
    return this.#end;
  }

  /** The memory of the records with their writers and stays, without the names. */
  get memoryBytes(): number {
    return this.#pageCount * NO_PAGE.byteLength + this.#writers.memoryBytes + this.#stays.size * STAYS_BYTES;
  }

  routeEpoch(group: GroupNumber): number {
    return this.#page(group)[this.#at(group) + ROUTE_EPOCH] as number;
  }

  lastSequence(group: GroupNumber): number {
    return this.#page(group)[this.#at(group) + LAST_SEQUENCE] as number;
  }

  /** -1: no record was stored yet. */
  lastOffset(group: GroupNumber): number {
    return this.#page(group)[this.#at(group) + LAST_OFFSET] as number;
  }

  lastTimestamp(group: GroupNumber): number {
    return this.#page(group)[this.#at(group) + LAST_TIMESTAMP] as number;
  }

  status(group: GroupNumber): GroupStatus {
    return {
      routeEpoch: this.routeEpoch(group),
      lastSequence: this.lastSequence(group),
      lastOffset: this.lastOffset(group),
      lastTimestamp: this.lastTimestamp(group),
    };
  }

  stays(group: GroupNumber): readonly Stay[] {
    return this.#stays.size === 0 ? NO_STAYS : (this.#stays.get(this.#rows.rowOf(group)) ?? NO_STAYS);
  }

  /** Call it for a record without stays. */
  setStays(group: GroupNumber, stays: readonly Stay[]): void {
    if (stays.length > 0) this.#stays.set(this.#rows.rowOf(group), stays);
  }

  get movedCount(): number {
    return this.#stays.size;
  }

  /** The groups that have {@link stays}. */
  *moved(): Generator<GroupNumber> {
    for (const [row] of this.#stays.entries()) yield this.#rows.groupIn(row);
  }

  /** The group's stay in this partition. Without messages it ends before its first sequence. */
  presentStay(group: GroupNumber, partition: number): Stay {
    const firstSequence = (this.stays(group).at(-1)?.lastSequence ?? 0) + 1;
    return {
      partition,
      routeEpoch: this.routeEpoch(group),
      firstSequence,
      lastSequence: this.lastSequence(group),
    };
  }

  /** The stay that stored a sequence before the group moved here; undefined: this one did. */
  earlierStay(group: GroupNumber, sequence: number): Stay | undefined {
    return this.stays(group).find(({ lastSequence }) => sequence <= lastSequence);
  }

  writerCount(group: GroupNumber): number {
    const inline = this.#page(group)[this.#at(group) + INLINE_WRITER + WRITER_PRODUCER] === 0 ? 0 : 1;
    return inline + (this.#writers.of(this.#rows.rowOf(group))?.count ?? 0);
  }

  /** The producer's row, or null when this group does not know it. */
  writer(group: GroupNumber, producer: number): WriterPlace | null {
    const page = this.#page(group);
    const inline = this.#at(group) + INLINE_WRITER;
    const place = this.#place;
    if (page[inline + WRITER_PRODUCER] === producer) {
      place.rows = page;
      place.at = inline;
      return place;
    }
    // The first writer gets the inline row, and the row stays in use. If it is free, there are no
    // further writers.
    const others = page[inline + WRITER_PRODUCER] === 0 ? null : this.#writers.of(this.#rows.rowOf(group));
    const slot = others === null ? -1 : others.find(producer);
    if (others === null || slot < 0) return null;
    others.read(slot, this.#further);
    place.rows = this.#further;
    place.at = 0;
    return place;
  }

  /**
   * Highest producer id whose row was displaced in this group; 0: none. An unknown producer up to
   * this id can't begin at sequence 1, because its run may be a late retry of a stored one. With
   * `isAlwaysFenced`, it leaves out the producers that were displaced without a fence.
   */
  displacedProducer(group: GroupNumber, isAlwaysFenced = false): number {
    return this.#writers.of(this.#rows.rowOf(group))?.displaced(isAlwaysFenced) ?? 0;
  }

  /** Adds an empty record for a new group. */
  add(group: GroupNumber): void {
    const row = this.#rows.rowOf(group);
    while (row >> PAGE_SHIFT >= this.#pages.pages.length)
      this.#pages.share(this.#pages.pages.length, NO_PAGE);
    this.#change(group)[this.#at(group) + LAST_OFFSET] = NO_OFFSET;
    this.#end = Math.max(this.#end, row + 1);
  }

  /** Removes a group's record. The group must still have its row. */
  remove(group: GroupNumber): void {
    this.#change(group).fill(0, this.#at(group), this.#at(group) + STRIDE);
    this.#freeIfEmpty(this.#rows.rowOf(group) >> PAGE_SHIFT, this.#at(group));
    this.#writers.delete(this.#rows.rowOf(group));
    this.#stays.delete(this.#rows.rowOf(group));
  }

  /**
   * Starts a new route epoch. The group's sequences begin at 1 again, and its writers are
   * forgotten.
   */
  beginEpoch(group: GroupNumber, routeEpoch: number): void {
    const page = this.#change(group);
    const at = this.#at(group);
    page[at + ROUTE_EPOCH] = routeEpoch;
    page[at + LAST_SEQUENCE] = 0;
    page.fill(0, at + INLINE_WRITER, at + STRIDE);
    this.#writers.delete(this.#rows.rowOf(group));
    this.#stays.delete(this.#rows.rowOf(group));
  }

  /** Updates the group's last sequence, offset and time stamp after a run. */
  advance(group: GroupNumber, lastSequence: number, lastOffset: number, timestamp: number): void {
    const page = this.#change(group);
    const at = this.#at(group);
    page[at + LAST_SEQUENCE] = lastSequence;
    page[at + LAST_OFFSET] = lastOffset;
    page[at + LAST_TIMESTAMP] = timestamp;
  }

  /**
   * Stores a run as its writer's last one. If the group has no free row, a new writer displaces the
   * one that was idle longest.
   */
  remember(
    group: GroupNumber,
    producer: number,
    epoch: number,
    sequence: number,
    count: number,
    checksum: number,
    firstOffset: number,
    firstSequence: number,
    timestamp: number,
    index: number,
    fences: WriterFences,
  ): void {
    const page = this.#change(group);
    const inline = this.#at(group) + INLINE_WRITER;
    const first = page[inline + WRITER_PRODUCER];
    const slot = first === producer || first === 0 ? INLINE_SLOT : this.#takeSlot(group, producer, fences);
    const rows = slot === INLINE_SLOT ? page : this.#further;
    const at = slot === INLINE_SLOT ? inline : 0;
    rows[at + WRITER_PRODUCER] = producer;
    rows[at + WRITER_EPOCH] = epoch;
    rows[at + WRITER_SEQUENCE] = sequence;
    rows[at + WRITER_COUNT] = count;
    rows[at + WRITER_CHECKSUM] = checksum;
    rows[at + WRITER_FIRST_OFFSET] = firstOffset;
    rows[at + WRITER_FIRST_SEQUENCE] = firstSequence;
    rows[at + WRITER_TIMESTAMP] = timestamp;
    rows[at + WRITER_INDEX] = index;
    if (slot !== INLINE_SLOT) this.#writers.set(this.#rows.rowOf(group), slot, rows);
  }

  /**
   * Writes a group's record for the partition that it moves to: v last sequence, v last time stamp,
   * its stays, its writers. A stay without messages is left out, unless it `isNeeded`: later
   * partitions must wait for its pause or ask for its state, or a deletion must find its ids.
   */
  write(group: GroupNumber, partition: number, writer: ByteWriter, isNeeded = false): void {
    const stays = this.stays(group);
    const here = this.presentStay(group, partition);
    writer.varint(here.lastSequence);
    writer.varint(this.lastTimestamp(group));
    writeStays(writer, isNeeded || here.lastSequence >= here.firstSequence ? [...stays, here] : stays);
    this.writeWriters(group, writer);
  }

  /** Writes the inline writer as {@link WRITER_STRIDE} varints, then the other writers. */
  writeWriters(group: GroupNumber, writer: ByteWriter): void {
    const page = this.#page(group);
    const inline = this.#at(group) + INLINE_WRITER;
    for (let field = 0; field < WRITER_STRIDE; field++) {
      writer.varint(page[inline + field] as number);
    }
    this.#writers.write(this.#rows.rowOf(group), writer);
  }

  /** Reads what {@link writeWriters} wrote into a record without writers. */
  readWriters(group: GroupNumber, reader: ByteReader): void {
    const page = this.#change(group);
    const inline = this.#at(group) + INLINE_WRITER;
    for (let field = 0; field < WRITER_STRIDE; field++) page[inline + field] = reader.varint();
    this.#writers.read(this.#rows.rowOf(group), reader);
  }

  /**
   * Reads what {@link write} wrote into the record of a group without messages. Without bytes the
   * record is empty.
   */
  read(group: GroupNumber, routeEpoch: number, reader: ByteReader): void {
    this.beginEpoch(group, routeEpoch);
    if (reader.done) return;
    const page = this.#change(group);
    const at = this.#at(group);
    page[at + LAST_SEQUENCE] = reader.varint();
    page[at + LAST_TIMESTAMP] = reader.varint();
    this.setStays(group, readStays(reader));
    this.readWriters(group, reader);
    // Log indexes of another partition mean nothing here: whoever writes here is displaced later.
    page[at + INLINE_WRITER + WRITER_INDEX] = 0;
    this.#writers.forgetIndexes(this.#rows.rowOf(group));
  }

  /** Copies the records for an image. Both sides share pages, see {@link SharedPages}. */
  copy(): GroupRecords {
    const copy = new GroupRecords(this.#rows);
    copy.#pages = this.#pages.copy();
    copy.#end = this.#end;
    copy.#pageCount = this.#pageCount;
    copy.#writers = this.#writers.copy();
    copy.#stays = this.#stays.copy();
    return copy;
  }

  /**
   * Yields the rows of all groups, page by page, as 64-bit floats (little endian). The arrays are
   * views, not copies.
   */
  *rowBytes(): Generator<Uint8Array> {
    for (const [page, rows] of this.#pages.pages.entries()) {
      const groups = Math.min(PAGE_GROUPS, this.#end - page * PAGE_GROUPS);
      yield new Uint8Array(rows.buffer, rows.byteOffset, groups * STRIDE * 8);
    }
  }

  /** Writes the further writers and the stays, in order of row. Yields after each group. */
  *writeExtras(writer: ByteWriter): Generator<void> {
    writer.varint(this.#writers.size);
    for (const row of this.#writers.rows()) {
      writer.varint(row);
      this.#writers.write(row, writer);
      yield;
    }
    writer.varint(this.#stays.size);
    for (const [row, stays] of this.#stays.entries()) {
      writer.varint(row);
      writeStays(writer, stays);
      yield;
    }
  }

  /**
   * Reads `count` groups that {@link rowBytes} and {@link writeExtras} wrote. Yields after each
   * page or group.
   */
  static *read(reader: ByteReader, count: number, rows: GroupNames): Generator<void, GroupRecords> {
    const records = new GroupRecords(rows);
    while (records.#end < count) {
      const groups = Math.min(PAGE_GROUPS, count - records.#end);
      const page = new Float64Array(PAGE_GROUPS * STRIDE);
      new Uint8Array(page.buffer).set(reader.view(groups * STRIDE * 8));
      records.#pages.push(page);
      records.#pageCount++;
      records.#freeIfEmpty(records.#end >> PAGE_SHIFT, 0);
      records.#end += groups;
      yield;
    }
    for (let left = reader.varint(); left > 0; left--) {
      records.#writers.read(reader.varint(), reader);
      yield;
    }
    for (let left = reader.varint(); left > 0; left--) {
      records.#stays.set(reader.varint(), readStays(reader));
      yield;
    }
    return records;
  }

  #page(group: GroupNumber): Float64Array {
    const row = this.#rows.rowOf(group);
    return row < 0 ? NO_PAGE : (this.#pages.pages[row >> PAGE_SHIFT] as Float64Array);
  }

  /** Returns the group's page for writing. */
  #change(group: GroupNumber): Float64Array {
    const place = this.#rows.rowOf(group) >> PAGE_SHIFT;
    if (this.#pages.pages[place] === NO_PAGE) this.#pageCount++;
    return this.#pages.change(place);
  }

  #at(group: GroupNumber): number {
    return (this.#rows.rowOf(group) & (PAGE_GROUPS - 1)) * STRIDE;
  }

  /** The search begins at `from`, because groups mostly leave in order. The first page stays. */
  #freeIfEmpty(place: number, from: number): void {
    if (place === 0) return;
    const page = this.#pages.pages[place] as Float64Array;
    for (let at = from; at < page.length; at++) if (page[at] !== 0) return;
    for (let at = from - 1; at >= 0; at--) if (page[at] !== 0) return;
    this.#pages.share(place, NO_PAGE);
    this.#pageCount--;
  }

  /** The slot of a producer that is not the inline writer. It can displace another producer. */
  #takeSlot(group: GroupNumber, producer: number, fences: WriterFences): number {
    const others = this.#writers.of(this.#rows.rowOf(group));
    if (others === null) return 0;
    const known = others.find(producer);
    if (known >= 0) return known;
    const { count } = others;
    if (count + 1 < GROUP_WRITERS_MAX) return count;
    const column = (field: number): number[] =>
      others.column(field, this.#page(group)[this.#at(group) + INLINE_WRITER + field] as number);
    const displaced = writerDisplacement(column, producer, fences);
    if (displaced === null) return count;
    this.#writers.noteDisplaced(this.#rows.rowOf(group), displaced.producer, displaced.mayBeNamed);
    return displaced.slot === count ? INLINE_SLOT : displaced.slot;
  }
}

export function writeStays(writer: ByteWriter, stays: readonly Stay[]): void {
  writer.varint(stays.length);
  for (const { partition, routeEpoch, firstSequence, lastSequence } of stays) {
    writer.varint(partition).varint(routeEpoch).varint(firstSequence).varint(lastSequence);
  }
}

export function readStays(reader: ByteReader): readonly Stay[] {
  return Array.from({ length: reader.count() }, () => ({
    partition: reader.varint(),
    routeEpoch: reader.varint(),
    firstSequence: reader.varint(),
    lastSequence: reader.varint(),
  }));
}
