/**
 * The codec of Message. It writes a message directly into a request. It reads a message from a
 * response leniently, as any protobuf client does.
 */
import { Buffer } from 'node:buffer';
import { ByteWriter } from '@seriatim/bytes';
import type { Header } from './generated/api.ts';
import { innerReader } from './message-fields.ts';
import { varintSize, WireReader, type WireWriter } from './wire.ts';

/** The content of one message, without its group. Strings are sent as UTF-8. */
export interface MessageContent {
  readonly key?: string | Uint8Array | undefined;
  readonly value: string | Uint8Array;
  /** The producer's own time stamp, milliseconds since 1970-01-01 UTC. Default: none. */
  readonly producerTimestamp?: number | undefined;
  readonly headers?: readonly { readonly name: string; readonly value: string | Uint8Array }[] | undefined;
}

/** A message that was read from a response. */
export interface DecodedMessage {
  /** Empty if the producer gave none: on the wire, an empty key and no key are the same. */
  readonly key: Buffer;
  readonly value: Buffer;
  readonly group: string;
  /** The producer's time stamp; 0: not given. */
  readonly producerTimestamp: number;
  readonly headers: readonly Header[];
}

const NONE: Buffer = Buffer.alloc(0);
const TAG_MESSAGES = 0x7a;

/**
 * Encodes the field `message_group` with its tag and length. Callers do this once per group,
 * because it is most of the work of encoding a small message.
 */
export function encodeGroupField(group: string): Buffer {
  return new ByteWriter(Buffer.byteLength(group) + 8).u8(0x1a).string(group).view();
}

const contentSize = (content: string | Uint8Array): number =>
  typeof content === 'string' ? Buffer.byteLength(content) : content.length;

const fieldSize = (size: number): number => (size === 0 ? 0 : 1 + varintSize(size) + size);

function headerSize(header: { readonly name: string; readonly value: string | Uint8Array }): number {
  return fieldSize(Buffer.byteLength(header.name)) + fieldSize(contentSize(header.value));
}

function timestampSize(timestamp: number | undefined): number {
  if (timestamp === undefined || timestamp === 0) return 0;
  return 1 + (timestamp < 0 ? 10 : varintSize(timestamp));
}

/** Bytes of the encoded Message, without the tag and length before it. */
export function messageSize(content: MessageContent, groupFieldBytes: number): number {
  let size =
    groupFieldBytes + fieldSize(contentSize(content.value)) + timestampSize(content.producerTimestamp);
  if (content.key !== undefined) size += fieldSize(contentSize(content.key));
  if (content.headers !== undefined) {
    for (const header of content.headers) {
      const inner = headerSize(header);
      size += 1 + varintSize(inner) + inner;
    }
  }
  return size;
}

/**
 * Appends one message as field 15 of a produce request. `groupField` comes from
 * {@link encodeGroupField}, and is empty for no group. `size` comes from {@link messageSize}.
 */
export function encodeMessage(
  writer: WireWriter,
  content: MessageContent,
  groupField: Uint8Array,
  size: number,
): void {
  writer.reserve(size + 16);
  writer.bytes[writer.length++] = TAG_MESSAGES;
  writeSize(writer, size);
  if (content.key !== undefined) writeContent(writer, 0x0a, content.key);
  writeContent(writer, 0x12, content.value);
  writer.raw(groupField);
  if (content.producerTimestamp !== undefined && content.producerTimestamp !== 0)
    writer.int64Field(4, content.producerTimestamp);
  if (content.headers === undefined) return;
  for (const header of content.headers) {
    writer.bytes[writer.length++] = 0x2a;
    writeSize(writer, headerSize(header));
    writeContent(writer, 0x0a, header.name);
    writeContent(writer, 0x12, header.value);
  }
}

function writeSize(writer: WireWriter, size: number): void {
  if (size < 128) writer.bytes[writer.length++] = size;
  else writer.varint(size);
}

function writeContent(writer: WireWriter, tag: number, content: string | Uint8Array): void {
  const size = contentSize(content);
  if (size === 0) return;
  writer.bytes[writer.length++] = tag;
  writeSize(writer, size);
  if (typeof content === 'string') writer.length += writer.bytes.write(content, writer.length, 'utf8');
  else writer.raw(content);
}

/**
 * Reads the Message in `bytes[start, end)`; key, value and header values share memory with `bytes`.
 * A caller that knows the group passes it, which saves half of the time.
 */
export function decodeMessage(bytes: Buffer, start: number, end: number, knownGroup = ''): DecodedMessage {
  const reader = new WireReader(bytes, start, end);
  let key = NONE;
  let value = NONE;
  let group = knownGroup;
  let producerTimestamp = 0;
  const headers: Header[] = [];
  while (!reader.done) {
    const tag = reader.varint();
    if (tag === 0x0a) key = reader.delimited();
    else if (tag === 0x12) value = reader.delimited();
    else if (tag === 0x1a && knownGroup === '') group = reader.string();
    else if (tag === 0x20) producerTimestamp = reader.roundedInt64();
    else if (tag === 0x2a) headers.push(decodeHeader(innerReader(reader)));
    else reader.skip(tag & 7);
  }
  return { key, value, group, producerTimestamp, headers };
}

function decodeHeader(reader: WireReader): Header {
  let name = '';
  let value = NONE;
  while (!reader.done) {
    const tag = reader.varint();
    if (tag === 0x0a) name = reader.string();
    else if (tag === 0x12) value = reader.delimited();
    else reader.skip(tag & 7);
  }
  return { name, value };
}
