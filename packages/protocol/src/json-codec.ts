/** Requests and responses as JSON, for calls over HTTP. Bytes are Base64, enums are numbers. */
import { Buffer } from 'node:buffer';
import protobuf from 'protobufjs/light.js';
import { METHODS, type MethodName } from './generated/api.ts';
import { messageType } from './message-types.ts';
import { invalidRequest } from './strict-decode.ts';

const UINT32_MAX = 0xffff_ffff;

/** Reads a request as strictly as gRPC does. Throws a RefusalError INVALID_REQUEST. */
export function requestFromJson(name: MethodName, text: string): unknown {
  const type = messageType(`${name}Request`);
  let request: unknown;
  try {
    const given: unknown = JSON.parse(text);
    checkMessage(type, given);
    request = METHODS[name].requestDeserialize(Buffer.from(type.encode(given as object).finish()));
  } catch (error) {
    throw invalidRequest(`${name}Request`, error);
  }
  if (request instanceof Error) throw request;
  return request;
}

/** Writes exactly the fields that the proto file gives the response. */
export function responseToJson(name: MethodName, response: unknown): string {
  const type = messageType(`${name}Response`);
  const message = Buffer.isBuffer(response) ? type.decode(response) : type.fromObject(response as object);
  return JSON.stringify(
    type.toObject(message, { longs: Number, bytes: String, defaults: true, arrays: true }),
  );
}

function checkMessage(type: protobuf.Type, given: unknown): void {
  if (typeof given !== 'object' || given === null || Array.isArray(given)) {
    throw new RangeError(`${type.name} must be an object`);
  }
  for (const [name, value] of Object.entries(given)) {
    const field = Object.hasOwn(type.fields, name) ? type.fields[name]?.resolve() : undefined;
    if (field === undefined) throw new RangeError(`unknown field ${JSON.stringify(name.slice(0, 50))}`);
    if (value === null) continue;
    if (field.repeated && !Array.isArray(value)) throw new RangeError(`field ${name} must be an array`);
    for (const one of field.repeated ? value : [value]) {
      if (field.resolvedType instanceof protobuf.Type) checkMessage(field.resolvedType, one);
      else if (!fits(field.type, one)) throw new RangeError(`field ${name} must be ${expected(field.type)}`);
    }
  }
}

const expected = (type: string): string =>
  type === 'bytes' ? 'Base64, with + and /, padded with =, and on one line' : `of type ${type}`;

function fits(type: string, value: unknown): boolean {
  if (type === 'string' || type === 'bytes') {
    // From wrong Base64, protobufjs makes a buffer that ends with uninitialised memory.
    const encoding = type === 'bytes' ? 'base64' : 'utf8';
    return typeof value === 'string' && Buffer.from(value, encoding).toString(encoding) === value;
  }
  if (type === 'bool') return typeof value === 'boolean';
  if (typeof value !== 'number' || !Number.isSafeInteger(value)) return false;
  return type === 'int64' || (value >= 0 && (type === 'uint64' || value <= UINT32_MAX));
}
