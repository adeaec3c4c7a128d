/**
 * Turns the ids of a request into the words of contracts/ids.ts. Only the node that takes the
 * request does this. Logs and images have the results, so the functions must never change.
 */
import { ByteReader, crc32 } from '@seriatim/bytes';
import { MESSAGE_TIMESTAMP_TAG, type WalkedMessages, type WalkedOrderedProduce } from '@seriatim/protocol';
import type { RunParts, RunTimers } from '../../contracts/cluster.ts';
import { ID_CHECKSUM, RUN_ID_WORDS } from '../../contracts/ids.ts';
import type { WantedChange } from '../../contracts/timers.ts';

const MESSAGE_VALUE_TAG = 0x12;
/** Words of zeros that end a hash, so that the last bytes reach all its bits. */
const FINAL_WORDS = 2;
/** The checksum of placeholders begins here, so that they differ from empty messages. */
const PLACEHOLDER_SEED = 0x9e3779b1;

/** The columns of `RequestRuns` that an id depends on. */
interface RunsWithIds {
  readonly idBounds?: readonly number[] | undefined;
  readonly order: Uint32Array;
  readonly start: Uint32Array;
  readonly timers?: readonly (RunTimers | null)[];
}

/** The ids of the runs in `list`, in that order. Undefined: none of them has one. */
export function idsOfRuns(
  walked: WalkedMessages,
  { idBounds, order, start, timers }: RunsWithIds,
  list: readonly number[],
): Int32Array | undefined {
  if (idBounds === undefined) return undefined;
  const reader = new ByteReader(walked.buffer);
  let ids: Int32Array | undefined;
  for (let row = 0; row < list.length; row++) {
    const run = list[row] as number;
    const from = idBounds[2 * run] as number;
    const to = idBounds[2 * run + 1] as number;
    if (from === to) continue;
    ids ??= new Int32Array(list.length * RUN_ID_WORDS);
    hashId(walked.buffer, from, to, ids, row * RUN_ID_WORDS);
    const ofRun = timers?.[run];
    let checksum = ofRun?.timersOnly ? PLACEHOLDER_SEED : 0;
    for (let at = start[run] as number; at < (start[run + 1] as number); at++)
      checksum = withValue(checksum, atFields(reader, walked, order[at] as number));
    if (ofRun) checksum = withChanges(checksum, ofRun.changes);
    ids[row * RUN_ID_WORDS + ID_CHECKSUM] = checksum;
  }
  return ids;
}

/** The parts of each run. A part's id has the same words as if the part were a run. */
export function partsOfRuns(walked: WalkedOrderedProduce): (RunParts | null)[] | undefined {
  if (walked.parts === undefined) return undefined;
  const { counts, lengths, idBounds } = walked.parts;
  const reader = new ByteReader(walked.buffer);
  const ids = new Int32Array(lengths.length * RUN_ID_WORDS);
  let part = 0;
  let message = 0;
  return counts.map((count, run) => {
    if (count === 0) {
      message += walked.runLengths[run] as number;
      return null;
    }
    const first = part;
    for (; part < first + count; part++) {
      const start = message;
      message += lengths[part] as number;
      const from = idBounds[2 * part] as number;
      const to = idBounds[2 * part + 1] as number;
      if (from === to) continue;
      hashId(walked.buffer, from, to, ids, part * RUN_ID_WORDS);
      let checksum = 0;
      for (let at = start; at < message; at++) checksum = withValue(checksum, atFields(reader, walked, at));
      ids[part * RUN_ID_WORDS + ID_CHECKSUM] = checksum;
    }
    return {
      count: lengths.slice(first, part),
      ids: ids.subarray(first * RUN_ID_WORDS, part * RUN_ID_WORDS),
    };
  });
}

/** Moves the reader to the first field of a message. */
function atFields(reader: ByteReader, { buffer, starts, ends }: WalkedMessages, message: number): ByteReader {
  reader.open(buffer, (starts[message] as number) + 1, ends[message]);
  reader.varint();
  return reader;
}

/**
 * Writes the four words of the hash of `bytes[from, to)`. The state takes four bytes at a time,
 * and two of ChaCha's quarter rounds follow each time. It is no defence against chosen ids, and
 * needs none: whoever can aim at an id of a group can also send that id.
 */
export function hashId(bytes: Uint8Array, from: number, to: number, into: Int32Array, at: number): void {
  let a = 0x243f6a88;
  let b = 0x13198a2e;
  let c = 0x299f31d0;
  let d = 0x452821e6 ^ (to - from);
  for (let position = from; position < to + 4 * FINAL_WORDS; position += 4) {
    for (let byte = 0; byte < 4 && position + byte < to; byte++)
      a ^= (bytes[position + byte] as number) << (8 * byte);
    for (let round = 0; round < 2; round++) {
      a = (a + b) | 0;
      d = rotated(d ^ a, 16);
      c = (c + d) | 0;
      b = rotated(b ^ c, 12);
      a = (a + b) | 0;
      d = rotated(d ^ a, 8);
      c = (c + d) | 0;
      b = rotated(b ^ c, 7);
    }
  }
  into[at] = a || 1;
  into[at + 1] = b;
  into[at + 2] = c;
  into[at + 3] = d;
}

const rotated = (word: number, bits: number): number => (word << bits) | (word >>> (32 - bits));

/**
 * Adds the name, the kind and the value of each timer change to a checksum. The due time is left
 * out, because a repeat computes it again. Only changes of the same timer have an order.
 */
function withChanges(before: number, changes: readonly WantedChange[]): number {
  const byName = changes.toSorted((a, b) => Number(a.name > b.name) - Number(a.name < b.name));
  let checksum = before;
  for (const { cancel, message, name } of byName) {
    checksum = crc32(Buffer.from(`${cancel ? '-' : '+'}${name}`), checksum);
    if (message !== null) checksum = withValue(checksum, new ByteReader(message));
  }
  return checksum;
}

/**
 * Adds a message's value and its length to a checksum. The other fields are left out, because a
 * repeat has other trace headers and time stamps. The reader is at the message's first field.
 */
function withValue(checksum: number, reader: ByteReader): number {
  let start = 0;
  let length = 0;
  while (!reader.done) {
    const tag = reader.u8();
    if (tag === MESSAGE_TIMESTAMP_TAG) {
      while (reader.u8() >= 0x80);
    } else if (tag === MESSAGE_VALUE_TAG) {
      length = reader.varint();
      start = reader.advance(length);
    } else reader.advance(reader.varint());
  }
  const seed = (Math.imul(checksum, 0x01000193) + length + 1) >>> 0;
  const { buffer, byteOffset } = reader.bytes;
  return length === 0 ? seed : crc32(new Uint8Array(buffer, byteOffset + start, length), seed);
}
