/** protobufjs as a second opinion on the bytes of a message. */
import { Buffer } from 'node:buffer';
import protobuf from 'protobufjs/light.js';
import { messageType } from '../src/message-types.ts';

export type Plain = Record<string, unknown>;

/** protobufjs cuts numbers to 32 bits. This reader keeps them whole, so that a cut shows. */
class ExactReader extends protobuf.BufferReader {
  override uint32(): number {
    return protobuf.util.LongBits.from(this.uint64()).toNumber(true);
  }

  override int32(): number {
    return protobuf.util.LongBits.from(this.int64()).toNumber();
  }
}

/** The message with all its fields, also those that have their default. */
export function referenceDecode(name: string, bytes: Buffer): Plain {
  const type = messageType(name);
  return type.toObject(type.decode(new ExactReader(bytes)), { longs: Number, defaults: true, arrays: true });
}

/** The bytes of a message with these fields. */
export function referenceEncode(name: string, fields: Plain): Buffer {
  return Buffer.from(messageType(name).encode(fields).finish());
}

/** A message in which each field has a small value. */
export function filledMessage(name: string): Plain {
  const filled: Plain = {};
  for (const field of messageType(name).fieldsArray) {
    const value = valueFor(field);
    filled[field.name] = field.repeated ? [value] : value;
  }
  return filled;
}

function valueFor(field: protobuf.Field): unknown {
  const { resolvedType, type, id } = field.resolve();
  if (resolvedType instanceof protobuf.Type) return filledMessage(resolvedType.name);
  if (type === 'string') return 'aü';
  if (type === 'bytes') return Buffer.from('xy');
  if (type === 'int64') return -id;
  return type.startsWith('uint') ? id * 20 : 1;
}
