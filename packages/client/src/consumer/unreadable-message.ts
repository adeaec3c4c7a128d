/**
 * Finds a message that can't be decoded, before the application or a worker gets it. A loop would
 * end at such a message, and a worker's protobuf library would refuse the whole response.
 */
import { isUtf8 } from 'node:buffer';
import { MESSAGE_GROUP_TAG, type StoredMessages, WireReader } from '@seriatim/protocol';

const HEADER_TAG = 0x2a;
const HEADER_NAME_TAG = 0x0a;
/** The lowest tag of field 1, and the highest tag of all. */
const TAG_MIN = 8;
const TAG_MAX = 0xffff_ffff;

export interface UnreadableMessage {
  /** Its index in the run. */
  readonly index: number;
  readonly cause: RangeError;
}

/** The first such message of the run that begins at `row`; null if there is none. */
export function firstUnreadable(
  { bytes, messageStarts, messageEnds }: StoredMessages,
  row: number,
  length: number,
): UnreadableMessage | null {
  const reader = new WireReader(bytes);
  let index = 0;
  try {
    for (; index < length; index++) {
      reader.open(bytes, messageStarts[row + index], messageEnds[row + index]);
      // All messages of a run have the same group.
      checkMessage(reader, index === 0);
    }
    return null;
  } catch (cause) {
    if (cause instanceof RangeError) return { index, cause };
    throw cause;
  }
}

function checkMessage(reader: WireReader, checksGroup: boolean): void {
  while (!reader.done) {
    const tag = readTag(reader);
    if (tag === HEADER_TAG) checkHeader(reader);
    else if (tag === MESSAGE_GROUP_TAG && checksGroup) checkText(reader, 'the group');
    else reader.skip(tag & 7);
  }
}

function checkHeader(reader: WireReader): void {
  const messageEnd = reader.end;
  reader.end = reader.delimitedEnd();
  while (!reader.done) {
    const tag = readTag(reader);
    if (tag === HEADER_NAME_TAG) checkText(reader, 'a header name');
    else reader.skip(tag & 7);
  }
  reader.end = messageEnd;
}

function readTag(reader: WireReader): number {
  const tag = reader.varint();
  if (tag < TAG_MIN || tag > TAG_MAX) throw new RangeError(`${tag} is not the tag of a field`);
  return tag;
}

function checkText(reader: WireReader, what: string): void {
  const start = reader.advance(reader.varint());
  const { bytes, position: end } = reader;
  // Most names are ASCII, and this loop checks them faster than isUtf8 does.
  let bits = 0;
  for (let at = start; at < end; at++) bits |= bytes[at] as number;
  if (bits > 0x7f && !isUtf8(bytes.subarray(start, end))) throw new RangeError(`${what} is not UTF-8`);
}
