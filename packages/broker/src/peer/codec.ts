/**
 * How the body of a call between nodes becomes bytes: as JSON, as it is, or as binary fields. One
 * list of fields gives both the encoder and the decoder.
 */
import { ByteReader, ByteWriter, DecodeError, type PartsWriter } from '@seriatim/bytes';
import type { NodeId } from '@seriatim/multiraft';
import { parseAnswer, parseJson, toJson } from '../runtime/json.ts';

/** Encodes and decodes a whole request or answer. */
export interface Codec<Value> {
  /** Returns parts, so that large bytes reach the socket without a copy. */
  readonly encode: (value: Value) => readonly Uint8Array[];
  /** The value may share memory with `bytes`. Throws a DecodeError or a RefusalError. */
  readonly decode: (bytes: Uint8Array, from: NodeId) => Value;
}

/** A body without bytes. */
export const empty: Codec<null> = { encode: () => [], decode: () => null };

/** Bytes that another layer has encoded. */
export const opaque: Codec<Uint8Array> = { encode: (bytes) => [bytes], decode: (bytes) => bytes };

/** An object as JSON. Other bytes are an INVALID_REQUEST, whose message calls the object `what`. */
export const json = <Value extends object>(what: string): Codec<Value> => ({
  encode: (value) => [toJson(value)],
  decode: (bytes) => parseJson(bytes, what),
});

/** An answer as JSON. If it can't be read, the outcome of the call is unknown. */
export const jsonAnswer = <Value extends object>(): Codec<Value> => ({
  encode: (value) => [toJson(value)],
  decode: (bytes, from) => parseAnswer(from, bytes),
});

/** The version byte 1, then the field. With `parts`, large bytes are not copied. */
export const binary = <Value>(field: Field<Value>, parts?: PartsWriter): Codec<Value> => ({
  encode(value) {
    const writer = (parts ?? new ByteWriter(128)).u8(1);
    field.write(writer, value);
    return parts?.take() ?? [writer.view()];
  },
  decode(bytes) {
    const reader = new ByteReader(bytes);
    readVersion(reader, 1);
    return field.read(reader);
  },
});

/** Reads a version byte. Throws a DecodeError unless it is from 1 to `newest`. */
export function readVersion(reader: ByteReader, newest: number): number {
  const version = reader.u8();
  if (version >= 1 && version <= newest) return version;
  throw new DecodeError(`version ${version} is not known here`);
}

/** Writes and reads one value within a body. */
export interface Field<Value> {
  readonly write: (writer: ByteWriter, value: Value) => void;
  readonly read: (reader: ByteReader) => Value;
}

export const varint: Field<number> = {
  write: (writer, value) => writer.varint(value),
  read: (reader) => reader.varint(),
};

/** One byte: 0 or 1. */
export const flag: Field<boolean> = {
  write: (writer, value) => writer.u8(value ? 1 : 0),
  read: (reader) => reader.u8() === 1,
};

/** The length as a varint, then UTF-8. */
export const text: Field<string> = {
  write: (writer, value) => writer.string(value),
  read: (reader) => reader.string(),
};

/** The length as a varint, then the bytes. A small part is copied, so that the body is freed. */
export const bytes: Field<Buffer> = {
  write: (writer, value) => writer.delimited(value),
  read(reader) {
    const { buffer, byteOffset, length } = reader.delimited();
    const view = Buffer.from(buffer, byteOffset, length);
    return 8 * length < buffer.byteLength ? Buffer.from(view) : view;
  },
};

/** One byte: the index in `values`. Any other byte is a DecodeError with `complaint`. */
export const oneOf = <const Value>(values: readonly Value[], complaint: string): Field<Value> => ({
  write: (writer, value) => writer.u8(values.indexOf(value)),
  read(reader) {
    const value = values[reader.u8()];
    if (value === undefined) throw new DecodeError(complaint);
    return value;
  },
});

/** The byte 0 for null; otherwise the byte 1, then the value. */
export const nullable = <Value>(field: Field<Value>): Field<Value | null> => ({
  write(writer, value) {
    flag.write(writer, value !== null);
    if (value !== null) field.write(writer, value);
  },
  read: (reader) => (reader.u8() === 0 ? null : field.read(reader)),
});

/** The number of items as a varint, then the items. */
export const list = <Item>(item: Field<Item>): Field<readonly Item[]> => ({
  write(writer, items) {
    writer.varint(items.length);
    for (const value of items) item.write(writer, value);
  },
  read: (reader) => Array.from({ length: reader.count() }, () => item.read(reader)),
});

/** A field for each property. A branded number, such as a shard id, travels as a plain one. */
type Fields<Value> = {
  readonly [Name in keyof Value]-?: Field<Value[Name] extends number ? number : Value[Name]>;
};

/** The properties without their names. **The order in `fields` is the order on the wire.** */
export function record<Value>(fields: NoInfer<Fields<Value>>): Field<Value> {
  const entries = Object.entries(fields) as [keyof Value, Field<Value[keyof Value]>][];
  return {
    write(writer, value) {
      for (const [name, field] of entries) field.write(writer, value[name]);
    },
    read(reader) {
      const value = {} as Value;
      for (const [name, field] of entries) value[name] = field.read(reader);
      return value;
    },
  };
}
