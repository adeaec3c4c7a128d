import { join } from 'node:path/posix';
import { crc32 } from '@seriatim/bytes';
import type { Entry, Index } from '@seriatim/raft';
import { reading } from '../files/file-operations.ts';
import { type FileSystem, type OpenFile, StorageError } from '../files/ports.ts';
import { invariant } from '../runtime/invariant.ts';
import { type ExtractName, extractFileName, type WrittenExtract } from './extract-file.ts';
import { decodeRecords, ENTRY_HEADER_BYTES, type JournalRecord } from './journal-format.ts';
import { journalFileName } from './journal-scan.ts';

/** What an entry costs in memory besides its data. */
export const ENTRY_OBJECT_BYTES = 256;
/** The memory of the entries in a piece, and the size of one read. One entry may exceed both. */
const PIECE_BYTES = 1024 * 1024;
/** Reading this many bytes of other shards costs less than another read. */
const GAP_BYTES_MAX = 128 * 1024;

/** The fields of an entry's place. */
const FILE = 0;
const POSITION = 1;
const LENGTH = 2;
const CHECKSUM = 3;
const FIELDS = 4;

/** Adjacent entries of one shard that stay in the journal's files. Each takes 16 bytes here. */
export class UnreadEntries {
  readonly #files: FileSystem;
  readonly #directory: string;
  #places = new Uint32Array(0);
  #first = 0;
  #count = 0;
  /** The newest extract of the shard. The entries of earlier files are in extracts too. */
  #extract: ExtractName | null = null;
  /** Who reads the files: nobody, {@link handOut}, or {@link load}, whose result this is. */
  #reader: 'none' | 'replica' | Promise<Entry[]> = 'none';

  constructor(files: FileSystem, directory: string) {
    this.#files = files;
    this.#directory = directory;
  }

  /** Undefined: there are none. */
  get first(): Index | undefined {
    return this.#count === 0 ? undefined : (this.#first as Index);
  }

  get last(): Index | undefined {
    return this.#count === 0 ? undefined : ((this.#first + this.#count - 1) as Index);
  }

  get isBeingRead(): boolean {
    return this.#reader !== 'none';
  }

  /** Notes that the places in a file, and in all earlier ones, are those in their extracts. */
  useExtract({ file, shard }: ExtractName): void {
    this.#extract = { file, shard };
  }

  /** Changes the places of the entries that have moved to an extract. Nobody may read them now. */
  moveTo(extract: WrittenExtract): void {
    this.useExtract(extract);
    for (const [index, position] of extract.positions) {
      const row = index - this.#first;
      if (row >= 0 && row < this.#count && this.#get(row, FILE) === extract.file)
        this.#places[row * FIELDS + POSITION] = position;
    }
  }

  /** How many there are, and the bytes of their data. */
  size(): { readonly count: number; readonly bytes: number } {
    let bytes = 0;
    for (let row = 0; row < this.#count; row++) bytes += this.#get(row, LENGTH) - ENTRY_HEADER_BYTES;
    return { count: this.#count, bytes };
  }

  /** Notes where the record of the next entry lies. */
  add(index: Index, file: number, position: number, record: Uint8Array): void {
    const row = this.#count++;
    if (row === 0) this.#first = index;
    if (row * FIELDS === this.#places.length) {
      const grown = new Uint32Array(2 * this.#count * FIELDS);
      grown.set(this.#places);
      this.#places = grown;
    }
    this.#places.set([file, position, record.length, crc32(record)], row * FIELDS);
  }

  dropFrom(index: number): void {
    if (this.#count === 0) return;
    this.#count = Math.max(0, Math.min(this.#count, index - this.#first));
    if (this.#count === 0) this.#places = new Uint32Array(0);
  }

  /** Yields all entries to their replica, and forgets them if it takes all. */
  async *handOut(): AsyncGenerator<readonly Entry[]> {
    const reader = this.#reader;
    this.#reader = 'replica';
    try {
      yield* typeof reader === 'string' ? this.#pieces() : [await reader];
      this.dropFrom(0);
    } finally {
      this.#reader = 'none';
    }
  }

  /** Reads all entries, so that {@link handOut} needs no files. Null: they are being read. */
  load(): Promise<Entry[]> | null {
    if (this.#reader !== 'none') return null;
    this.#reader = this.read(0);
    return this.#reader;
  }

  /** The entries from `from` to `to`, as far as they are here. */
  async read(from: number, to?: number): Promise<Entry[]> {
    const entries: Entry[] = [];
    for await (const piece of this.#pieces(from, to)) entries.push(...piece);
    return entries;
  }

  /** Like {@link read}, in pieces. Throws a StorageError if a record has changed on disk. */
  async *#pieces(from = 0, to: number = Number.POSITIVE_INFINITY): AsyncGenerator<readonly Entry[]> {
    const end = Math.min(this.#count, to + 1 - this.#first);
    for (let row = Math.max(0, from - this.#first); row < end; ) {
      const start = row;
      const number = this.#get(row, FILE);
      for (let bytes = 0; row < end && bytes < PIECE_BYTES && this.#get(row, FILE) === number; row++)
        bytes += this.#get(row, LENGTH) + ENTRY_OBJECT_BYTES;
      const path = join(this.#directory, this.#nameOf(number));
      yield await reading(this.#files, path, (opened) => this.#readRows(opened, path, start, row));
    }
  }

  #nameOf(file: number): string {
    const newest = this.#extract;
    return newest !== null && file <= newest.file
      ? extractFileName({ ...newest, file })
      : journalFileName(file);
  }

  #get(row: number, field: number): number {
    return this.#places[row * FIELDS + field] as number;
  }

  async #readRows(file: OpenFile, path: string, start: number, end: number): Promise<Entry[]> {
    const endOf = (row: number): number => this.#get(row, POSITION) + this.#get(row, LENGTH);
    const entries: Entry[] = [];
    let memory: Uint8Array | undefined;
    for (let row = start; row < end; ) {
      const from = this.#get(row, POSITION);
      const isNear = (next: number): boolean =>
        this.#get(next, POSITION) - endOf(next - 1) <= GAP_BYTES_MAX && endOf(next) - from <= PIECE_BYTES;
      let last = row;
      while (last + 1 < end && isNear(last + 1)) last++;
      const bytes = await file.read(from, endOf(last) - from, memory);
      if (bytes.length > (memory?.length ?? 0)) memory = bytes;
      for (; row <= last; row++) {
        const stored = bytes.subarray(this.#get(row, POSITION) - from, endOf(row) - from);
        if (crc32(stored) !== this.#get(row, CHECKSUM))
          throw new StorageError('io', `${path}: the entry at ${this.#get(row, POSITION)} is damaged`);
        const [record] = decodeRecords(stored);
        invariant(record?.type === 'entry', 'only the places of entries are noted');
        entries.push(copyEntry(record));
      }
    }
    return entries;
  }
}

/** The entry of a record, in memory of its own. */
export function copyEntry({
  index,
  term,
  entryType,
  data,
}: JournalRecord & { readonly type: 'entry' }): Entry {
  return { index, term, type: entryType, data: Uint8Array.prototype.slice.call(data) };
}
