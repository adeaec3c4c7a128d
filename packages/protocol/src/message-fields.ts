/** Functions and types that the generated codecs share. */
import { Buffer } from 'node:buffer';
import { lengthTag, varintSize, WireReader, WireWriter } from './wire.ts';

/**
 * The fields of a message `T`, as a writer takes them. A field that is left out has its default. A
 * column may be a typed array.
 */
export type Fields<T> = {
  readonly [Name in keyof T]?:
    | (NonNullable<T[Name]> extends readonly (infer Item)[]
        ? Item extends number
          ? ArrayLike<number>
          : readonly (Item extends Uint8Array ? Item : Fields<Item>)[]
        : Inner<T[Name]>)
    | undefined;
};

/** The fields of an inner message may be left out too. So a new field breaks no program. */
type Inner<Value> = Value extends Uint8Array ? Value : Value extends object ? Fields<Value> : Value;

/**
 * The messages of a response, still encoded. Message `n` lies in `bytes` from `messageStarts[n]` to
 * `messageEnds[n]`.
 */
export interface StoredMessages {
  readonly bytes: Buffer;
  readonly messageStarts: readonly number[];
  readonly messageEnds: readonly number[];
}

/** Collects the fields first, so that the result gets memory of exactly its size. */
const scratch = new WireWriter(4096);

/** Encodes a message: first what `write` appends, then `messages` unchanged. */
export function encode<T>(
  write: (writer: WireWriter, from: T) => void,
  from: T,
  messages: readonly Uint8Array[] = [],
): Buffer {
  scratch.reset();
  write(scratch, from);
  let size = scratch.length;
  for (const part of messages) size += part.length;
  const bytes = Buffer.allocUnsafe(size);
  const fields = scratch.bytes;
  let position = scratch.length;
  // For a few bytes, a loop is faster than a call into the runtime.
  if (position > 64) fields.copy(bytes, 0, 0, position);
  else for (let index = 0; index < position; index++) bytes[index] = fields[index] as number;
  for (const part of messages) {
    bytes.set(part, position);
    position += part.length;
  }
  return bytes;
}

/** Appends a bytes field, even if it is empty. */
export function bytesField(writer: WireWriter, field: number, bytes: Uint8Array): void {
  writer.varint(lengthTag(field));
  writer.varint(bytes.length);
  writer.raw(bytes);
}

/** Appends one string of a repeated field, even if it is empty. */
export function stringItem(writer: WireWriter, field: number, value: string): void {
  if (value !== '') writer.stringField(field, value);
  else {
    writer.varint(lengthTag(field));
    writer.varint(0);
  }
}

/** Appends a message inside another one. */
export function messageField<T>(
  writer: WireWriter,
  field: number,
  from: T,
  write: (writer: WireWriter, from: T) => void,
): void {
  writer.varint(lengthTag(field));
  const start = writer.length;
  // Reserves one byte for the length, which is enough for most messages. A longer message is moved.
  writer.varint(0);
  write(writer, from);
  const size = writer.length - start - 1;
  const more = varintSize(size) - 1;
  writer.reserve(more);
  if (more > 0) writer.bytes.copyWithin(start + 1 + more, start + 1, writer.length);
  writer.length = start;
  writer.varint(size);
  writer.length += size;
}

/** Gives a reader for an inner message. The outer reader continues after that message. */
export function innerReader(outer: WireReader): WireReader {
  const end = outer.delimitedEnd();
  const inner = new WireReader(outer.bytes, outer.position, end);
  outer.position = end;
  return inner;
}
