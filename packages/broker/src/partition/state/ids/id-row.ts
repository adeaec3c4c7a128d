/**
 * The row of an id, in words of 32 bits:
 * - 0 to 4: the hash and the checksum, see contracts/ids.ts
 * - 5 to 7: offset and sequence of the run's last message, with 48 bits each. A repeat has as many
 *   messages as the original, so that gives the first receipt. Placeholders have zeros.
 * - 8: the group's number, and in the highest bit whether a step held the id at its last check or
 *   review
 * - 9: when its window began, in seconds since 1970
 */
import { randomInt } from 'node:crypto';
import { RUN_ID_WORDS } from '../../../contracts/ids.ts';
import type { GroupNumber } from '../group-key.ts';

export const ROW_WORDS = 10;
/** The words that move with a group. */
export const MOVED_WORDS = 8;
/** The word with the group's number. */
export const GROUP = 8;

const OFFSET = 5;
const SEQUENCE = 6;
const HIGH_BITS = 7;
const STAMP = 9;
const HELD = 1 << 31;
const WORD = 2 ** 32;
/** Clients can't choose ids that share a bucket. No result depends on it. */
const SEED = randomInt(2 ** 31);

/** Where a row is. Valid until the next look-up or change of its table. */
export interface IdRow {
  rows: Int32Array;
  at: number;
}

export const newRow = (): IdRow => ({ rows: new Int32Array(ROW_WORDS), at: 0 });

/** Rounds up, so that no id is forgotten early. */
export const stampOfTime = (milliseconds: number): number =>
  Math.min(Math.ceil(milliseconds / 1_000), WORD - 1);

/** Fills a row, except for its window. The id begins at `ids[from]`. */
export function setRun(
  { rows, at }: IdRow,
  ids: Int32Array,
  from: number,
  group: GroupNumber,
  lastOffset: number,
  lastSequence: number,
): void {
  for (let word = 0; word < RUN_ID_WORDS; word++) rows[at + word] = ids[from + word] as number;
  rows[at + OFFSET] = lastOffset;
  rows[at + SEQUENCE] = lastSequence;
  rows[at + HIGH_BITS] = ((lastOffset / WORD) << 16) | (lastSequence / WORD);
  rows[at + GROUP] = group;
}

export function setWindow({ rows, at }: IdRow, stamp: number, isHeld: boolean): void {
  rows[at + GROUP] = ((rows[at + GROUP] as number) & ~HELD) | (isHeld ? HELD : 0);
  rows[at + STAMP] = stamp;
}

export function copyRow(from: IdRow, to: IdRow, words: number = ROW_WORDS): void {
  for (let word = 0; word < words; word++) to.rows[to.at + word] = from.rows[from.at + word] as number;
}

export const lastOffsetIn = ({ rows, at }: IdRow): number =>
  ((rows[at + HIGH_BITS] as number) >>> 16) * WORD + ((rows[at + OFFSET] as number) >>> 0);

export const lastSequenceIn = ({ rows, at }: IdRow): number =>
  ((rows[at + HIGH_BITS] as number) & 0xffff) * WORD + ((rows[at + SEQUENCE] as number) >>> 0);

export const groupIn = ({ rows, at }: IdRow): GroupNumber =>
  ((rows[at + GROUP] as number) & ~HELD) as GroupNumber;

export const isHeldIn = ({ rows, at }: IdRow): boolean => (rows[at + GROUP] as number) < 0;

export const stampIn = ({ rows, at }: IdRow): number => (rows[at + STAMP] as number) >>> 0;

/** True if the row has the hash that begins at `ids[from]`. */
export const hasHash = ({ rows, at }: IdRow, ids: Int32Array, from: number): boolean =>
  rows[at] === ids[from] &&
  rows[at + 1] === ids[from + 1] &&
  rows[at + 2] === ids[from + 2] &&
  rows[at + 3] === ids[from + 3];

/** True if two of these ids have the same hash. */
export function hasEqualIds(ids: Int32Array): boolean {
  const keys = new Set<number>();
  for (let from = 0; from < ids.length; from += RUN_ID_WORDS) {
    if (ids[from] === 0) continue;
    const key = indexKey(ids, from, 0);
    if (keys.has(key)) {
      for (let at = 0; at < from; at += RUN_ID_WORDS) if (hasHash({ rows: ids, at }, ids, from)) return true;
    }
    keys.add(key);
  }
  return false;
}

/** 30 evenly spread bits, by which an index finds the id that begins at `ids[from]`. */
export function indexKey(ids: Int32Array, from: number, group: number): number {
  let key = mixed(SEED ^ group);
  for (let word = 0; word < 4; word++) key = mixed(key ^ (ids[from + word] as number));
  return key >>> 2;
}

function mixed(word: number): number {
  const product = Math.imul(word, 0x9e3779b1);
  return product ^ (product >>> 15);
}
