/**
 * Definitions of single methods, from the embedded descriptor. They are as proto-loader gives them,
 * but decode more strictly. What a method needs is built when it is called first, so that a client
 * starts quickly.
 */
import { Buffer } from 'node:buffer';
import type { MethodDefinition } from '@grpc/grpc-js';
import type { RefusalError } from './errors.ts';
import { messageType, methodOf } from './message-types.ts';
import { strictDecoder } from './strict-decode.ts';

const PLAIN_OBJECTS = { longs: Number, defaults: true, arrays: true };

const identity = (bytes: Buffer): Buffer => bytes;

/**
 * A request as a server gets it: decoded, or the reason why it can't be decoded. Decoding never
 * throws, so that the server can answer with a typed error.
 */
export type Decoded<T> = T | RefusalError;

/** The definition of one method, which also refuses responses with unsafe numbers. */
function method<Request, Response>(service: string, name: string): MethodDefinition<Request, Response> {
  const {
    requestType,
    responseType,
    requestStream = false,
    responseStream = false,
  } = methodOf(service, name);
  return {
    path: `/${service}/${name}`,
    requestStream,
    responseStream,
    requestSerialize: encoder(requestType),
    requestDeserialize: decoder<Request>(requestType),
    responseSerialize: encoder(responseType),
    responseDeserialize: safe(decoder<Response>(responseType)),
  };
}

function encoder<T>(message: string): (value: T) => Buffer {
  return (value) => {
    const type = messageType(message);
    const bytes = type.encode(type.fromObject(value as object)).finish();
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  };
}

function decoder<T>(message: string): (bytes: Buffer) => T {
  return (bytes) => {
    const type = messageType(message);
    return type.toObject(type.decode(bytes), PLAIN_OBJECTS) as T;
  };
}

/** A method whose request is small: servers get `Decoded<Request>`. */
export function smallMethod<Request, Response>(
  service: string,
  name: string,
): MethodDefinition<Request, Response> {
  const loaded = method<Request, Response>(service, name);
  let decode: ((bytes: Buffer) => Request) | undefined;
  const requestDeserialize = (bytes: Buffer): Request => {
    try {
      decode ??= strictDecoder(methodOf(service, name).requestType, loaded.requestDeserialize);
      return decode(bytes);
    } catch (refusal) {
      // The refusal takes the place of the request. unaryHandler and streamHandler answer with it.
      return refusal as Request;
    }
  };
  const requestSerialize = (request: Request): Buffer => loaded.requestSerialize(withoutDefaults(request));
  return { ...loaded, requestSerialize, requestDeserialize };
}

/** A node refuses a field that it does not know, even if the field is false or 0. */
function withoutDefaults<Value>(value: Value): Value {
  if (Object.prototype.toString.call(value) !== '[object Object]') return value;
  const fields = Object.entries(value as object).filter(([, one]) => one !== false && one !== 0);
  return Object.fromEntries(fields.map(([name, one]) => [name, withoutDefaults(one)])) as Value;
}

/** As {@link smallMethod}, but the responses stay bytes on both sides. */
export const bytesAnsweredMethod = <Request>(
  service: string,
  name: string,
): MethodDefinition<Request, Buffer> => ({
  ...smallMethod<Request, Buffer>(service, name),
  responseSerialize: identity,
  responseDeserialize: identity,
});

/**
 * A method whose request and response stay bytes on both sides: the walker and the codecs read and
 * write them.
 */
export function opaqueMethod(service: string, name: string): MethodDefinition<Buffer, Buffer> {
  return {
    ...method<Buffer, Buffer>(service, name),
    requestSerialize: identity,
    requestDeserialize: identity,
    responseSerialize: identity,
    responseDeserialize: identity,
  };
}

/** Refuses 64-bit values above 2^53, because JavaScript would round them to another number. */
function safe<T>(decode: (bytes: Buffer) => T): (bytes: Buffer) => T {
  return (bytes) => {
    const value = decode(bytes);
    requireSafeNumbers(value, 'response');
    return value;
  };
}

function requireSafeNumbers(value: unknown, path: string): void {
  if (typeof value === 'number') {
    if (!Number.isSafeInteger(value)) throw new RangeError(`${path}: ${value} is beyond 2^53`);
  } else if (typeof value === 'object' && value !== null && !Buffer.isBuffer(value)) {
    for (const [name, inner] of Object.entries(value)) requireSafeNumbers(inner, `${path}.${name}`);
  }
}
