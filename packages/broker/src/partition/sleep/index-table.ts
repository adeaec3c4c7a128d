/**
 * The index has two *pointers* for each record of a sleep command: from the hash of the group's
 * name, and from its number, to the command's log index. Pointers are spread over *buckets*.
 *
 * The keys and values in the store, where `v` is a varint:
 * - `SHARD/VERSION/head/LAST`: v last, v previous, u32 command checksum, u32 checksum of each
 *   bucket, u32 checksum of all that
 * - `SHARD/VERSION/BUCKET/LAST`: v last, v length, pointers, each (u32 key, v last - index)
 * - `SHARD/VERSION/names/LAST/`: u32 checksum of the buckets' checksums, then for each bucket of
 *   names its hashes (v count, u32 each), u32 checksum of all that. One read gives a filter the
 *   names of a table.
 *
 * So a bucket's values are next to each other, and one write of a value stores many pointers.
 */
import { ByteReader, ByteWriter, crc32, DecodeError } from '@seriatim/bytes';
import { hashBytes, type IndexChange } from '@seriatim/storage';
import type { TimeSlices } from '../../runtime/time-slices.ts';
import type { GroupNumber } from '../state/group-key.ts';
import type { SleepCommand } from '../state/sleep-record.ts';
import { PointerLists } from './pointer-lists.ts';

/** Raise it when the layout or the hash changes. Nodes then build their indexes again. */
const VERSION = 1;
export const NAME_BUCKETS = 1_024;
const NUMBER_BUCKETS = 1_024;
const BUCKETS = NAME_BUCKETS + NUMBER_BUCKETS;
/** A subscription meets groups roughly in order of number, so neighbours share a bucket. */
const NEIGHBOURS = 2_048;
/** The checksum of a bucket without pointers, which is not stored. */
const EMPTY = 0;

/** A group's name hash or number, and the bucket with its pointers. */
export interface IndexKey {
  readonly bucket: number;
  readonly key: number;
}

/** Takes the hashes of names. */
interface NameSink {
  add(bucket: number, key: number): void;
  addAll(bucket: number, keys: readonly number[]): void;
}

export const nameBucket = (bytes: Uint8Array, start: number, end: number): number =>
  hashBytes(bytes, start, end, 0x5bd1e995) % NAME_BUCKETS;
export const nameHash = (bytes: Uint8Array, start: number, end: number): number =>
  hashBytes(bytes, start, end, 0x1b873593) | 0;
export const numberBucket = (group: GroupNumber): number =>
  NAME_BUCKETS + (Math.floor(group / NEIGHBOURS) % NUMBER_BUCKETS);

/** What all keys of a shard begin with. */
export const shardPrefix = (shard: number): string => `${shard}/`;
export const bucketPrefix = (shard: number, bucket: number | 'head' | 'names'): string =>
  `${shardPrefix(shard)}${VERSION}/${bucket}/`;

/**
 * The pointers to some sleep commands that follow each other. A table grows in memory, and is then
 * stored once. Its checksums stay in memory, so a missing value is noticed like a wrong one.
 */
export class IndexTable {
  /** The index of its last command, and of the sleep command before its first. */
  last = 0;
  previous: number = Number.POSITIVE_INFINITY;
  /** CRC-32 of its last command. It shows whether a stored table belongs to this log. */
  commandChecksum = 0;
  commands = 0;
  records = 0;
  /** Null: they are only in the store. */
  #pointers: PointerLists | null = new PointerLists(BUCKETS);
  readonly #checksums = new Uint32Array(BUCKETS);

  get isStored(): boolean {
    return this.#pointers === null;
  }

  /** Adds the command after its last or before its first. Adds the names to `filter` too. */
  add({ index, data, previous, records }: SleepCommand, filter: NameSink): void {
    const pointers = this.#pointers;
    if (pointers === null) throw new Error('a stored table never changes');
    pointers.begin(index, 2 * records.length);
    if (index > this.last) this.commandChecksum = crc32(data);
    this.last = Math.max(this.last, index);
    this.previous = Math.min(this.previous, previous);
    this.commands++;
    this.records += records.length;
    for (const { group, nameStart, nameEnd } of records) {
      const bucket = nameBucket(data, nameStart, nameEnd);
      const hash = nameHash(data, nameStart, nameEnd);
      filter.add(bucket, hash);
      pointers.add(bucket, hash);
      pointers.add(numberBucket(group), group);
    }
  }

  /**
   * Adds a bucket's log indexes to the lists of the `wanted` keys. `stored` is the result of
   * {@link readBucket}. Throws a DecodeError if the table's value there is missing or wrong.
   */
  collect(
    bucket: number,
    stored: ReadonlyMap<number, Uint8Array>,
    wanted: ReadonlyMap<number, number[]>,
  ): void {
    this.#pointers?.each(bucket, (key, index) => wanted.get(key)?.push(index));
    if (!this.isStored || this.#checksums[bucket] === EMPTY) return;
    const bytes = stored.get(this.last);
    if (bytes === undefined || checksumOf(bytes) !== this.#checksums[bucket]) {
      throw new DecodeError(`bucket ${bucket} of table ${this.last} is missing or damaged`);
    }
    for (const reader = new ByteReader(bytes); !reader.done; ) {
      const indexes = wanted.get(reader.u32() | 0);
      const index = this.last - reader.varint();
      indexes?.push(index);
    }
  }

  /** Adds the names of a table that is in memory to a filter. */
  addNames(filter: NameSink): void {
    for (let bucket = 0; bucket < NAME_BUCKETS; bucket++)
      this.#pointers?.each(bucket, (key) => filter.add(bucket, key));
  }

  /**
   * The same with the value at {@link namesKey}, which also gives the number of records. False:
   * that value is missing or wrong.
   */
  addStoredNames(filter: NameSink, bytes: Uint8Array): boolean {
    const end = bytes.length - 4;
    if (end < 4 || new ByteReader(bytes, end).u32() !== crc32(bytes.subarray(0, end))) return false;
    const reader = new ByteReader(bytes);
    if (reader.u32() !== this.#contentChecksum) return false;
    this.records = 0;
    for (let bucket = 0; bucket < NAME_BUCKETS; bucket++) {
      const count = reader.varint();
      const keys: number[] = [];
      for (let at = 0; at < count; at++) keys.push(reader.u32() | 0);
      filter.addAll(bucket, keys);
      this.records += count;
    }
    return true;
  }

  /** It is its own prefix, so a read gives only this value. */
  namesKey(shard: number): string {
    return `${this.#key(shard, 'names')}/`;
  }

  /** The changes that store a complete table. Call {@link stored} when they are written. */
  async encode(shard: number, slices: TimeSlices): Promise<IndexChange[]> {
    const changes: IndexChange[] = [];
    const pointers = new ByteWriter(1_024);
    const write = (key: number, index: number): unknown => pointers.u32(key >>> 0).varint(this.last - index);
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      pointers.reset();
      this.#pointers?.each(bucket, write);
      if (pointers.length === 0) continue;
      this.#checksums[bucket] = checksumOf(pointers.view());
      const value = new ByteWriter(16 + pointers.length).varint(this.last).delimited(pointers.view());
      changes.push([this.#key(shard, bucket), value.view()]);
      if (slices.over) await slices.next();
    }
    changes.push([this.namesKey(shard), await this.#encodeNames(slices)]);
    const head = new ByteWriter(32 + 4 * BUCKETS).varint(this.last).varint(this.previous);
    for (const checksum of [this.commandChecksum, ...this.#checksums]) head.u32(checksum);
    return [...changes, [this.#key(shard, 'head'), head.u32(crc32(head.view())).view()]];
  }

  stored(): void {
    this.#pointers = null;
  }

  /** The changes that delete the table from the store. */
  removal(shard: number): IndexChange[] {
    const buckets = [...this.#checksums.keys()].filter((bucket) => this.#checksums[bucket] !== EMPTY);
    const keys = ['head' as const, ...buckets].map((bucket) => this.#key(shard, bucket));
    return [...keys, this.namesKey(shard)].map((key) => [key, null]);
  }

  /** Reads the joined heads of a shard. Throws a DecodeError if one is damaged. */
  static readHeads(bytes: Uint8Array): IndexTable[] {
    const tables: IndexTable[] = [];
    for (const reader = new ByteReader(bytes); !reader.done; ) {
      const start = reader.position;
      const table = new IndexTable();
      table.last = reader.varint();
      table.previous = reader.varint();
      table.commandChecksum = reader.u32();
      for (let bucket = 0; bucket < BUCKETS; bucket++) table.#checksums[bucket] = reader.u32();
      const checksum = crc32(bytes.subarray(start, reader.position));
      if (reader.u32() !== checksum) throw new DecodeError('the head of a table is damaged');
      table.stored();
      tables.push(table);
    }
    return tables;
  }

  get #contentChecksum(): number {
    return crc32(new Uint8Array(this.#checksums.buffer));
  }

  async #encodeNames(slices: TimeSlices): Promise<Uint8Array> {
    const writer = new ByteWriter(8 + 2 * NAME_BUCKETS + 4 * this.records).u32(this.#contentChecksum);
    for (let bucket = 0; bucket < NAME_BUCKETS; bucket++) {
      const keys: number[] = [];
      this.#pointers?.each(bucket, (key) => keys.push(key));
      writer.varint(keys.length);
      for (const key of keys) writer.u32(key >>> 0);
      if (keys.length > 0 && slices.over) await slices.next();
    }
    return writer.u32(crc32(writer.view())).view();
  }

  #key(shard: number, bucket: number | 'head' | 'names'): string {
    return `${bucketPrefix(shard, bucket)}${this.last}`;
  }
}

/** Splits the joined values of a bucket by the `last` of their tables. Throws a DecodeError. */
export function readBucket(bytes: Uint8Array): ReadonlyMap<number, Uint8Array> {
  const values = new Map<number, Uint8Array>();
  for (const reader = new ByteReader(bytes); !reader.done; ) values.set(reader.varint(), reader.delimited());
  return values;
}

/** Never {@link EMPTY}. */
const checksumOf = (bytes: Uint8Array): number => crc32(bytes) || 1;
