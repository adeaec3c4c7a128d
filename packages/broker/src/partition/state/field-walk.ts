/** Skips field-15 messages in a body, by tag and length; message bytes are not looked at. */
import { ByteReader, DecodeError } from '@seriatim/bytes';

/** Tag of field 15 with wire type 2. */
export const MESSAGE_TAG = 0x7a;

/** One for all calls, so that a walk over many messages allocates nothing. */
const reader: ByteReader = new ByteReader(new Uint8Array(0));

/** End of the message that begins at `at`. Throws a DecodeError when there is none before `end`. */
export function messageEnd(data: Uint8Array, at: number, end: number): number {
  if (data[at] !== MESSAGE_TAG) throw new DecodeError(`no message at byte ${at} of an entry`);
  reader.open(data, at + 1, end);
  reader.advance(reader.varint());
  return reader.position;
}

/**
 * Returns the end of the last of `count` messages that begin at `at`. Throws like
 * {@link messageEnd}.
 */
export function skipMessages(data: Uint8Array, at: number, end: number, count: number): number {
  let position = at;
  for (let passed = 0; passed < count; passed++) position = messageEnd(data, position, end);
  return position;
}
