/** Gives a delivered message the id of the stored message that it stands for. */
import { ByteReader, ByteWriter } from '@seriatim/bytes';
import {
  DEFAULT_LIMITS,
  type DecodedMessage,
  decodeMessage,
  encodeGroupField,
  encodeMessage,
  ID_MARK_HEADER,
  idMarkOf,
  messageSize,
  TIMER_HEADER,
  TIMER_HEADERS_MAX,
  WireWriter,
} from '@seriatim/protocol';
import type { RecordRun } from '../../read/run-cursor.ts';
import { MESSAGE_TAG } from '../../state/field-walk.ts';

interface Version {
  /** A Message, without tag and length. */
  readonly message: Uint8Array;
  readonly routeEpoch: number;
}

/** Encodes `shown` as the log would. It gets a header if it would have another id. */
export function encodeStandIn(shown: Version, stored: Version, sequence: number): Uint8Array {
  const { message, routeEpoch } = shown;
  if (message === stored.message && routeEpoch === stored.routeEpoch) return withTagAndLength(message);
  if (!mayHaveMark(message) && !mayHaveMark(stored.message)) return withTagAndLength(message);
  const content = decoded(message);
  const mark = idMarkOf({ ...decoded(stored.message), routeEpoch: stored.routeEpoch, sequence });
  const isSame = content.group === '' || mark === idMarkOf({ ...content, routeEpoch, sequence });
  const others = content.headers.filter(({ name }) => name !== ID_MARK_HEADER);
  // A handler must be able to forward the message with all its headers, also as a step's timer.
  if (isSame || others.length >= TIMER_HEADERS_MAX - 1) return withTagAndLength(message);
  // Consumers find a timer's headers by counting from the end.
  const headers = [{ name: ID_MARK_HEADER, value: `${routeEpoch}:${sequence}:${mark}` }, ...others];
  const marked = { ...content, headers };
  const groupField = encodeGroupField(content.group);
  const size = messageSize(marked, groupField.length);
  const { messageBytesMax } = DEFAULT_LIMITS;
  if (message.length <= messageBytesMax && size > messageBytesMax) return withTagAndLength(message);
  const writer = new WireWriter(size + 16);
  encodeMessage(writer, marked, groupField, size);
  return writer.take();
}

/** {@link encodeStandIn} for the first message of a run. */
export function encodeReplacement(message: Uint8Array, run: RecordRun): Uint8Array {
  const { data, routeEpoch, sequence, start } = run;
  const stored = new ByteReader(data, start + 1).delimited();
  return encodeStandIn({ message, routeEpoch }, { message: stored, routeEpoch }, sequence);
}

function mayHaveMark({ buffer, byteOffset, length }: Uint8Array): boolean {
  const bytes = Buffer.from(buffer, byteOffset, length);
  return bytes.includes(TIMER_HEADER) || bytes.includes(ID_MARK_HEADER);
}

function decoded({ buffer, byteOffset, length }: Uint8Array): DecodedMessage {
  return decodeMessage(Buffer.from(buffer, byteOffset, length), 0, length);
}

function withTagAndLength(message: Uint8Array): Uint8Array {
  return new ByteWriter(message.length + 16).u8(MESSAGE_TAG).delimited(message).view();
}
