/**
 * The group index of a closed segment: the positions of each group's entries, in an order that can
 * be searched. Building it takes tens of milliseconds for a full segment, so it is done in small
 * slices between which other events run.
 */

import { crc32 } from '@seriatim/bytes';

/** Lets the event loop run the events that are ready, then resolves. */
export type Pause = () => Promise<void>;

/** Postings that one slice handles: about a millisecond's work on a slow machine. */
export const SLICE_POSTINGS = 16_384;
/** Bytes that one slice adds to a checksum. */
export const SLICE_BYTES: number = 1024 * 1024;
const DIGITS = 2 ** 16;

/** Pairs of group and position, in the order of the entries. */
export type Postings = Uint32Array;

/**
 * Encodes a group index: the number of distinct groups, then a pair (group, end of its positions)
 * for each group in ascending order, then all positions.
 */
export async function encodeGroups(postings: Postings, pause: Pause): Promise<Uint8Array> {
  const sorted = await sortByGroup(postings, pause);
  const count = sorted.length / 2;
  let distinct = 0;
  await inSlices(count, pause, (from, to) => {
    for (let i = from; i < to; i++) if (i === 0 || sorted[i * 2] !== sorted[i * 2 - 2]) distinct++;
  });
  const view = new DataView(new ArrayBuffer(4 + distinct * 8 + count * 4));
  const positionsFrom = 4 + distinct * 8;
  view.setUint32(0, distinct, true);
  let head = 0;
  await inSlices(count, pause, (from, to) => {
    for (let i = from; i < to; i++) {
      const group = sorted[i * 2] as number;
      view.setUint32(positionsFrom + i * 4, sorted[i * 2 + 1] as number, true);
      if (group === sorted[i * 2 + 2]) continue;
      view.setUint32(4 + head * 8, group, true);
      view.setUint32(8 + head * 8, i + 1, true);
      head++;
    }
  });
  return new Uint8Array(view.buffer);
}

/** CRC-32 of many bytes. */
export async function checksumInSlices(bytes: Uint8Array, pause: Pause): Promise<number> {
  let checksum = 0;
  for (let from = 0; from < bytes.length; from += SLICE_BYTES) {
    checksum = crc32(bytes.subarray(from, from + SLICE_BYTES), checksum);
    await pause();
  }
  return checksum;
}

/**
 * Sorts postings by group and keeps the order within a group. It is a radix sort with 16-bit
 * digits.
 */
async function sortByGroup(postings: Postings, pause: Pause): Promise<Postings> {
  const count = postings.length / 2;
  const lower = new Uint32Array(DIGITS);
  const upper = new Uint32Array(DIGITS);
  await inSlices(count, pause, (from, to) => {
    for (let i = from; i < to; i++) {
      const group = postings[i * 2] as number;
      lower[group & 0xffff] = (lower[group & 0xffff] as number) + 1;
      upper[group >>> 16] = (upper[group >>> 16] as number) + 1;
    }
  });
  const byLower = await sortByDigit(postings, 0, lower, pause);
  return upper[0] === count ? byLower : sortByDigit(byLower, 16, upper, pause);
}

/** `counts` holds the number of postings per digit. This function overwrites it. */
async function sortByDigit(
  postings: Postings,
  shift: number,
  counts: Uint32Array,
  pause: Pause,
): Promise<Postings> {
  let next = 0;
  for (let digit = 0; digit < DIGITS; digit++) {
    const count = counts[digit] as number;
    counts[digit] = next;
    next += count;
  }
  const sorted = new Uint32Array(postings.length);
  await inSlices(postings.length / 2, pause, (from, to) => {
    for (let i = from; i < to; i++) {
      const digit = ((postings[i * 2] as number) >>> shift) & 0xffff;
      const place = counts[digit] as number;
      counts[digit] = place + 1;
      sorted[place * 2] = postings[i * 2] as number;
      sorted[place * 2 + 1] = postings[i * 2 + 1] as number;
    }
  });
  return sorted;
}

async function inSlices(
  count: number,
  pause: Pause,
  work: (from: number, to: number) => void,
): Promise<void> {
  for (let from = 0; from < count; from += SLICE_POSTINGS) {
    work(from, Math.min(count, from + SLICE_POSTINGS));
    await pause();
  }
}
