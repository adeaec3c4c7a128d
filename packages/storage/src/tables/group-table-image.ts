/**
 * The image of a {@link GroupTable}: a head chunk with fixed fields, then key lengths, free
 * numbers, keys and columns, each split into chunks. Numbers are little-endian. Columns are copied
 * as they lie in memory, so a big-endian machine can't use these images.
 */
import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { invariant } from '../runtime/invariant.ts';
import type { KeySnapshot } from './key-slab.ts';
import { COLUMN_BYTES, type Column, type ColumnType } from './shared-pages.ts';

const VERSION = 1;
const CHUNK_BYTES = 64 * 1024;
const ROWS_AT_ONCE = 8_192;
const KEYS_AT_ONCE = 512;
const COLUMN_TYPES: readonly ColumnType[] = ['u8', 'u16', 'u32', 'i32', 'f64'];

interface ColumnHead {
  readonly name: string;
  readonly type: ColumnType;
}

/** A table as it was when its image was asked for. */
export interface GroupTableSource {
  readonly end: number;
  readonly size: number;
  readonly free: Column;
  readonly freeCount: number;
  readonly keyBytes: number;
  readonly columns: readonly { readonly name: string; readonly column: Column }[];
  readonly keys: KeySnapshot;
}

/** The head chunk of an image. */
export interface GroupTableHead {
  readonly end: number;
  readonly freeCount: number;
  readonly keyBytes: number;
  readonly columns: readonly ColumnHead[];
}

/** Cuts a table into chunks. */
export function* encodeGroupTable(source: GroupTableSource): Generator<Uint8Array> {
  const { end, keys } = source;
  yield encodeHead(source);
  yield* joined(lengthsOf(end, keys));
  yield* joined(source.free.bytes(source.freeCount));
  yield* bytesOf(end, keys);
  for (const { column } of source.columns) yield* joined(column.bytes(end));
}

function* lengthsOf(end: number, keys: KeySnapshot): Generator<Uint8Array> {
  for (let from = 0; from < end; from += ROWS_AT_ONCE) {
    const part = new Uint16Array(Math.min(ROWS_AT_ONCE, end - from));
    for (let at = 0; at < part.length; at++) part[at] = keys.has(from + at) ? keys.length(from + at) : 0;
    yield new Uint8Array(part.buffer);
  }
}

function* bytesOf(end: number, keys: KeySnapshot): Generator<Uint8Array> {
  let chunk = new Uint8Array(CHUNK_BYTES);
  let filled = 0;
  for (let number = 0; number < end; number++) {
    if (!keys.has(number)) continue;
    if (filled + keys.length(number) > CHUNK_BYTES) {
      yield chunk.subarray(0, filled);
      chunk = new Uint8Array(CHUNK_BYTES);
      filled = 0;
    }
    filled = keys.copyTo(number, chunk, filled);
  }
  if (filled > 0) yield chunk.slice(0, filled);
}

/** Gathers pieces in chunks of {@link CHUNK_BYTES}; the last may be shorter. */
function* joined(pieces: Iterable<Uint8Array>): Generator<Uint8Array> {
  let chunk = new Uint8Array(CHUNK_BYTES);
  let filled = 0;
  for (const piece of pieces) {
    for (let at = 0; at < piece.length; ) {
      const part = piece.subarray(at, at + CHUNK_BYTES - filled);
      chunk.set(part, filled);
      filled += part.length;
      at += part.length;
      if (filled < CHUNK_BYTES) continue;
      yield chunk;
      chunk = new Uint8Array(CHUNK_BYTES);
      filled = 0;
    }
  }
  if (filled > 0) yield chunk.slice(0, filled);
}

/** Reads the first chunk of a table. */
export function readGroupTableHead(chunks: Iterator<Uint8Array>): GroupTableHead {
  const reader = new ByteReader(next(chunks));
  const version = reader.u8();
  invariant(
    version === VERSION,
    `group table image has version ${version}, this program reads version ${VERSION}`,
  );
  reader.advance(1);
  const columnCount = reader.u16();
  const end = reader.u32();
  const freeCount = reader.u32();
  reader.advance(4);
  const keyBytes = reader.u32() + reader.u32() * 2 ** 32;
  const columns: ColumnHead[] = [];
  for (let i = 0; i < columnCount; i++) {
    const code = reader.u8();
    const type = COLUMN_TYPES[code];
    invariant(type !== undefined, `group table image has the unknown column type ${code}`);
    columns.push({ name: new TextDecoder().decode(reader.view(reader.u8())), type });
  }
  return { end, freeCount, keyBytes, columns };
}

/** Reads the first `count` rows of a column, a chunk a step. */
export function* readRows(chunks: Iterator<Uint8Array>, column: Column, count: number): Generator<void> {
  const bytes = count * COLUMN_BYTES[column.type];
  for (let position = 0; position < bytes; ) {
    const chunk = next(chunks);
    invariant(position + chunk.length <= bytes, 'group table image: a chunk is longer than its column');
    column.load(position, chunk);
    position += chunk.length;
    yield;
  }
}

/**
 * Calls `add` for each key in ascending order of its number, {@link KEYS_AT_ONCE} numbers per step.
 * The key is the part of `bytes` between `from` and `to`.
 */
export function* readKeys(
  chunks: Iterator<Uint8Array>,
  keyBytes: number,
  end: number,
  lengths: Column,
  add: (number: number, bytes: Uint8Array, from: number, to: number) => void,
): Generator<void> {
  let number = 0;
  let rest: Uint8Array = new Uint8Array(0);
  for (let read = 0; read < keyBytes; ) {
    const chunk = next(chunks);
    read += chunk.length;
    const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    let from = 0;
    for (; number < end; number++) {
      const length = lengths.get(number);
      if (from + length > bytes.length) break;
      if (length > 0) add(number, bytes, from, from + length);
      from += length;
      if (number % KEYS_AT_ONCE === 0) yield;
    }
    rest = bytes.subarray(from);
    yield;
  }
  invariant(rest.length === 0, 'group table image: its keys are longer than they should be');
}

/**
 * Encodes the head chunk. Fields and their bytes: version (1), unused (1), number of columns (2),
 * end (4), number of free rows (4), size (4), key bytes (8). Each column follows with type (1),
 * length of its name (1), and name.
 */
function encodeHead({ end, freeCount, size, keyBytes, columns }: GroupTableSource): Uint8Array {
  const head = new ByteWriter(256).u8(VERSION).u8(0).u16(columns.length).u32(end).u32(freeCount).u32(size);
  head.u32(keyBytes % 2 ** 32).u32(Math.floor(keyBytes / 2 ** 32));
  for (const { name, column } of columns) {
    const bytes = Buffer.from(name);
    head.u8(COLUMN_TYPES.indexOf(column.type)).u8(bytes.length).raw(bytes);
  }
  return head.view();
}

function next(chunks: Iterator<Uint8Array>): Uint8Array {
  const { value, done } = chunks.next();
  invariant(done !== true, 'group table image: a chunk is missing');
  return value;
}
