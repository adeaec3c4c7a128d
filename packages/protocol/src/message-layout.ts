/** Finds and moves the fields of an encoded Message, and leaves their content as it is. */
import { Buffer } from 'node:buffer';
import { DecodeError } from '@seriatim/bytes';
import { bytesField } from './message-fields.ts';
import { WireReader, WireWriter } from './wire.ts';

/** The tag of a Message's field `message_group`. */
export const MESSAGE_GROUP_TAG = 0x1a;
/** The tag of a Message's field `producer_timestamp_ms`. */
export const MESSAGE_TIMESTAMP_TAG = 0x20;

const MESSAGES_FIELD = 15;
/** A varint of up to this many bytes is below 2^53. */
const SAFE_VARINT_BYTES_MAX = 7;
const EMPTY_GROUP: Buffer = Buffer.of(MESSAGE_GROUP_TAG, 0);
const NO_FIELD: Buffer = Buffer.alloc(0);

/** A Message in two parts. */
export interface SplitMessage {
  /** One field with its tag; empty if the message does not have it. */
  readonly field: Buffer;
  readonly rest: Buffer;
}

/** Takes the first field with this tag out of a Message. Throws a DecodeError. */
export function splitMessage(message: Uint8Array, tag: number): SplitMessage {
  const bytes = bufferOf(message);
  for (const reader = new WireReader(bytes); !reader.done; ) {
    const start = reader.position;
    const found = reader.varint();
    reader.skip(found & 7);
    if (found !== tag) continue;
    const rest = Buffer.concat([bytes.subarray(0, start), bytes.subarray(reader.position)]);
    return { field: bytes.subarray(start, reader.position), rest };
  }
  return { field: NO_FIELD, rest: bytes };
}

/**
 * Makes stored messages, each a field 15, readable for consumers of earlier releases. These search
 * a message for its group, and end if a number above 2^53 comes first. So such a message gets its
 * group as the first field. Without a group it gets an empty one, and grows by a few bytes.
 *
 * Returns `stored` itself if no message needs a change.
 */
export function withReachableGroups(stored: Uint8Array): Uint8Array {
  const reader = new WireReader(bufferOf(stored));
  let writer: WireWriter | null = null;
  let copiedTo = 0;
  try {
    while (!reader.done) {
      const start = reader.position;
      reader.u8();
      const end = reader.delimitedEnd();
      if (hidesGroup(stored, reader.position, end)) {
        const { field, rest } = splitMessage(stored.subarray(reader.position, end), MESSAGE_GROUP_TAG);
        writer ??= new WireWriter(stored.length + 64);
        writer.raw(stored.subarray(copiedTo, start));
        bytesField(writer, MESSAGES_FIELD, Buffer.concat([field.length > 0 ? field : EMPTY_GROUP, rest]));
        copiedTo = end;
      }
      reader.position = end;
    }
  } catch (error) {
    // Invalid bytes go out as they are. The consumer fails their group.
    if (!(error instanceof DecodeError)) throw error;
  }
  if (writer === null) return stored;
  writer.raw(stored.subarray(copiedTo));
  return writer.take();
}

/**
 * True if a long time stamp comes before any group. This runs for each delivered message, so it
 * relies on the walker's checks: tags have one byte, and all other fields have a length.
 */
function hidesGroup(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; ) {
    const tag = bytes[at++];
    if (tag === MESSAGE_GROUP_TAG) return false;
    const numberStart = at;
    let value = 0;
    for (let scale = 1; at < end; scale *= 0x80) {
      const byte = bytes[at++] as number;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) break;
    }
    if (tag === MESSAGE_TIMESTAMP_TAG) return at - numberStart > SAFE_VARINT_BYTES_MAX;
    at += value;
  }
  return false;
}

const bufferOf = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
