/** Finds the fields of an encoded Message, and leaves their content as it is. */
import { Buffer } from 'node:buffer';
import { WireReader } from './wire.ts';

/** The tag of a Message's field `message_group`. */
export const MESSAGE_GROUP_TAG = 0x1a;
/** The tag of a Message's field `producer_timestamp_ms`. */
export const MESSAGE_TIMESTAMP_TAG = 0x20;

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

const bufferOf = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
