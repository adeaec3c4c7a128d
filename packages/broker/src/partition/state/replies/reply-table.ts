import { type ByteReader, type ByteWriter, crc32 } from '@seriatim/bytes';
import type { GroupNumber } from '../group-key.ts';
import { mustHold } from '../shard-fault.ts';
import type { PlacedReply, ReplyCopy, ReplyExpiry } from './reply-command.ts';
import { ReplyIndex } from './reply-index.ts';
import { type ReplyRow, ReplyRows } from './reply-rows.ts';

/** The rows below `end` are no newer than `time`, in milliseconds since 1970. */
interface Stamp {
  readonly end: number;
  readonly time: number;
}

/**
 * The replies of a partition's steps, oldest first. The values stay in the log. A row belongs to an
 * offset and not to its group, so it stays when the group moves or sleeps.
 */
export class ReplyTable {
  /** Read them only. */
  readonly rows: ReplyRows;
  /** With rising ends. */
  stamps: readonly Stamp[] = [];
  /** A message below this offset may have had a reply that has expired. */
  expiredBelow = 0;
  /** What the replies take in the log. */
  bytes = 0;
  readonly #index: ReplyIndex;

  constructor(firstRow = 0) {
    this.rows = new ReplyRows(firstRow);
    this.#index = new ReplyIndex(this.rows);
  }

  /** Rows in memory. A deleted reply keeps its row until its time is over. */
  get count(): number {
    return this.rows.end - this.rows.first;
  }

  get memoryBytes(): number {
    return this.rows.memoryBytes + this.#index.memoryBytes;
  }

  find(subscription: number, offset: number): ReplyRow | undefined {
    const row = this.#index.find(subscription, offset);
    return row < 0 ? undefined : this.rows.get(row);
  }

  /** Adds the replies of the entry `index`. A message that has a reply keeps it. */
  add(subscription: number, index: number, replies: readonly PlacedReply[]): void {
    for (const { offset, start, length, group, name } of replies) {
      if (this.#index.find(subscription, offset) >= 0) continue;
      this.#push({ offset, index, subscription, start, length, group, nameHash: crc32(name) });
    }
  }

  /** Applies an expireReplies command. */
  expire({ time, end, renewed }: ReplyExpiry): void {
    const { rows } = this;
    mustHold(end <= rows.end, `replies expire up to row ${end}, but the last one is ${rows.end - 1}`);
    const staying = new Set(renewed);
    const kept: ReplyRow[] = [];
    for (let row = rows.first; row < end; row++) {
      this.#index.remove(row);
      if (rows.index(row) === 0) continue;
      this.bytes -= rows.length(row);
      if (staying.has(row)) kept.push(rows.get(row));
      else this.expiredBelow = Math.max(this.expiredBelow, rows.offset(row) + 1);
    }
    rows.removeBefore(Math.max(rows.first, end));
    for (const values of kept) this.#push(values);
    // This stamp replaces later ones, which only a wrong clock can have made.
    const stamps = this.stamps.filter((stamp) => time === 0 || stamp.time < time);
    if (time > 0) stamps.push({ end: rows.end, time });
    this.stamps = stamps.filter((stamp) => stamp.end > rows.first);
  }

  /** Points replies at their copies in the entry `index`. Skips those that have gone meanwhile. */
  carry(copies: readonly ReplyCopy<PlacedReply>[], index: number): void {
    for (const { subscription, replaces, reply } of copies) {
      const row = this.#index.find(subscription, reply.offset);
      if (row >= 0 && this.rows.index(row) === replaces)
        this.rows.set(row, { ...this.rows.get(row), index, start: reply.start });
    }
  }

  deleteSubscription(subscription: number): void {
    const { rows } = this;
    for (let row = rows.first; row < rows.end; row++)
      if (rows.subscription(row) === subscription) this.#delete(row);
  }

  /** Deletes the replies of one stay, and of the name's ended stays below `lowWatermark`. */
  deleteGroup(group: GroupNumber, name: Uint8Array, lowWatermark: number): void {
    for (const row of this.rows.withNameHash(crc32(name)))
      if (this.rows.get(row).group === group || this.rows.offset(row) < lowWatermark) this.#delete(row);
  }

  /** Calls `take` for each reply that lies before the entry `end`. */
  eachBefore(end: number, take: (index: number, length: number, row: number) => void): void {
    const { rows } = this;
    for (let row = rows.first; row < rows.end; row++) {
      const index = rows.index(row);
      if (index > 0 && index < end) take(index, rows.length(row), row);
    }
  }

  /**
   * Returns what writes a copy into an image. The layout is: v first row, v expiredBelow, v stamps,
   * each (v end, v time); v rows, each the fields of {@link ReplyRow} as varints.
   */
  image(): (writer: ByteWriter) => Generator<void> {
    const { expiredBelow, stamps } = this;
    const rows = this.rows.copy();
    return function* (writer) {
      writer.varint(rows.first).varint(expiredBelow).varint(stamps.length);
      for (const { end, time } of stamps) {
        writer.varint(end).varint(time);
        yield;
      }
      writer.varint(rows.end - rows.first);
      for (let row = rows.first; row < rows.end; row++) {
        const { offset, index, subscription, start, length, group, nameHash } = rows.get(row);
        writer.varint(offset).varint(index).varint(subscription).varint(start).varint(length);
        writer.varint(group).varint(nameHash);
        yield;
      }
    };
  }

  /** Reads what {@link image} wrote, and yields after each row. */
  static *read(reader: ByteReader): Generator<void, ReplyTable> {
    const next = (): number => reader.varint();
    const table = new ReplyTable(next());
    table.expiredBelow = next();
    table.stamps = Array.from({ length: next() }, () => ({ end: next(), time: next() }));
    for (let left = next(); left > 0; left--) {
      table.#push({
        offset: next(),
        index: next(),
        subscription: next(),
        start: next(),
        length: next(),
        group: next() as GroupNumber,
        nameHash: next(),
      });
      yield;
    }
    return table;
  }

  #push(values: ReplyRow): void {
    this.rows.push(values);
    this.#index.add(this.rows.end - 1);
    if (values.index > 0) this.bytes += values.length;
  }

  #delete(row: number): void {
    const values = this.rows.get(row);
    if (values.index > 0) this.bytes -= values.length;
    this.rows.set(row, { ...values, index: 0 });
  }
}
