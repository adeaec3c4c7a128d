import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import { hasHash, type IdRow, indexKey, MOVED_WORDS } from './id-row.ts';

/** Bytes of an id in a move. */
export const MOVED_ID_BYTES: number = 4 * MOVED_WORDS;
/** Words that are written or read without a break. */
const WORDS_AT_ONCE = 1_024;

/** The ids that a group got during one stay, once it has moved on. They expire together. */
export interface MovedIds {
  /** The route epoch of that stay. */
  readonly routeEpoch: number;
  /** The next review is due a window after this time, in seconds since 1970. */
  readonly stamp: number;
  /** When the window of the youngest id began. */
  readonly lastStamp: number;
  /** True if a step was outstanding at the last review. */
  readonly isHeld: boolean;
  /** True if the youngest id has had the check in the middle of its window, or needs none. */
  readonly isChecked: boolean;
  readonly block: IdBlock;
}

type Flags = Pick<MovedIds, 'isChecked' | 'isHeld'>;

/** Bit 0: held; bit 1: checked. */
export const byteOfFlags = ({ isChecked, isHeld }: Flags): number => (isHeld ? 1 : 0) | (isChecked ? 2 : 0);

export const flagsOfByte = (byte: number): Flags => ({
  isHeld: (byte & 1) !== 0,
  isChecked: (byte & 2) !== 0,
});

/** Rows of {@link MOVED_WORDS} words that never change. */
export class IdBlock {
  readonly rows: Int32Array;
  readonly count: number;
  /** Row number + 1 by hash, with linear probing; 0: free. It is made when it is needed. */
  #slots: Int32Array | null = null;
  /** So many of the first rows have a slot. */
  #indexed = 0;

  constructor(rows: Int32Array) {
    this.rows = rows;
    this.count = rows.length / MOVED_WORDS;
  }

  /** A view of up to `count` rows as they are in memory. */
  bytes(from: number, count: number): Uint8Array {
    const words = this.rows.subarray(from * MOVED_WORDS, (from + count) * MOVED_WORDS);
    return new Uint8Array(words.buffer, words.byteOffset, words.byteLength);
  }

  /** Copies what {@link bytes} gave. */
  static of(bytes: Uint8Array): IdBlock {
    return new IdBlock(new Int32Array(new Uint8Array(bytes).buffer));
  }

  /**
   * A block with the rows of both. All blocks on the way to `finalCount` rows share one buffer and
   * one index, so extend each only once.
   */
  extended({ rows }: IdBlock, finalCount: number): IdBlock {
    const fits = this.rows.buffer.byteLength >= finalCount * MOVED_ID_BYTES;
    const all = fits ? new Int32Array(this.rows.buffer) : new Int32Array(finalCount * MOVED_WORDS);
    if (!fits) all.set(this.rows);
    all.set(rows, this.rows.length);
    const longer = new IdBlock(all.subarray(0, this.rows.length + rows.length));
    if (fits) {
      longer.#slots = this.#slots;
      longer.#indexed = this.#indexed;
    }
    return longer;
  }

  /** Points `row` to the hash that begins at `ids[from]`. Returns false if there is none. */
  find(ids: Int32Array, from: number, row: IdRow): boolean {
    const slots = this.index();
    row.rows = this.rows;
    for (let slot = indexKey(ids, from, 0) % slots.length; slots[slot] !== 0; ) {
      row.at = ((slots[slot] as number) - 1) * MOVED_WORDS;
      if (hasHash(row, ids, from)) return true;
      slot = (slot + 1) % slots.length;
    }
    return false;
  }

  /** Gives each row a slot. An early call spares the first look-up that work. */
  index(): Int32Array {
    this.#slots ??= new Int32Array((2 * this.rows.buffer.byteLength) / MOVED_ID_BYTES + 1);
    const slots = this.#slots;
    for (let row = this.#indexed; row < this.count; row++) {
      let slot = indexKey(this.rows, row * MOVED_WORDS, 0) % slots.length;
      while (slots[slot] !== 0) slot = (slot + 1) % slots.length;
      slots[slot] = row + 1;
    }
    this.#indexed = this.count;
    return slots;
  }
}

/** Adds ids to those of their stay, which is the last one. Up to `toCome` more will follow. */
export function withSealed(stays: readonly MovedIds[], ids: MovedIds, toCome: number): MovedIds[] {
  const last = stays.at(-1);
  if (last?.routeEpoch !== ids.routeEpoch) return [...stays, ids];
  return stays.with(-1, {
    routeEpoch: ids.routeEpoch,
    stamp: Math.min(last.stamp, ids.stamp),
    lastStamp: Math.max(last.lastStamp, ids.lastStamp),
    isHeld: last.isHeld || ids.isHeld,
    isChecked: last.isChecked && ids.isChecked,
    block: last.block.extended(ids.block, last.block.count + ids.block.count + toCome),
  });
}

/** The window and the first id. Pieces bring the others. */
export const beginningOf = (ids: MovedIds): MovedIds => ({
  ...ids,
  block: new IdBlock(ids.block.rows.slice(0, MOVED_WORDS)),
});

/**
 * Writes v stays, each: v route epoch, v stamp, v last stamp, u8 flags, v rows, and their words as
 * u32. Yields between them.
 */
export function* writeMovedIds(writer: ByteWriter, stays: readonly MovedIds[]): Generator<void> {
  writer.varint(stays.length);
  for (const { routeEpoch, stamp, lastStamp, block, ...flags } of stays) {
    writer.varint(routeEpoch).varint(stamp).varint(lastStamp).u8(byteOfFlags(flags)).varint(block.count);
    for (let word = 0; word < block.rows.length; word++) {
      writer.u32((block.rows[word] as number) >>> 0);
      if (word % WORDS_AT_ONCE === 0) yield;
    }
  }
}

export function* readMovedIds(reader: ByteReader): Generator<void, MovedIds[]> {
  const stays: MovedIds[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    const head = { routeEpoch: reader.varint(), stamp: reader.varint(), lastStamp: reader.varint() };
    const flags = flagsOfByte(reader.u8());
    const rows = new Int32Array(reader.varint() * MOVED_WORDS);
    for (let word = 0; word < rows.length; word++) {
      rows[word] = reader.u32();
      if (word % WORDS_AT_ONCE === 0) yield;
    }
    stays.push({ ...head, ...flags, block: new IdBlock(rows) });
  }
  return stays;
}
