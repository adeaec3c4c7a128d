/** Reads the input of a method from the body of a request. */
import { Buffer } from 'node:buffer';
import { invalidArgument } from '../contracts/arguments.ts';
import { jsonText, writeValue } from '../typed/json-value.ts';
import { HttpFailure, invalidRequest, serverFault } from './http-failure.ts';

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** `lost`: other code has read the body, and has not kept it. */
export type RequestBody =
  | { readonly type: 'bytes'; readonly chunks: Chunks }
  | { readonly type: 'parsed'; readonly value: unknown }
  | { readonly type: 'lost' };

/** An empty body gives undefined. `announcedBytes` is NaN for a chunked body. */
export async function readInput(
  body: RequestBody,
  announcedBytes: number,
  bytesMax: number,
): Promise<unknown> {
  requireWithin(announcedBytes, bytesMax);
  switch (body.type) {
    case 'bytes':
      return parse(await collect(body.chunks, bytesMax));
    case 'parsed': {
      const written = writeValue(body.value);
      if (written.issues !== undefined) throw notJson();
      requireWithin(Buffer.byteLength(written.value), bytesMax);
      return body.value;
    }
    case 'lost':
      throw serverFault(invalidArgument('request', 'other code has read its body already'));
  }
}

async function collect(chunks: Chunks, bytesMax: number): Promise<Buffer> {
  const parts: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of chunks) {
      bytes += Buffer.byteLength(chunk);
      if (bytes > bytesMax) break;
      // A view would keep the whole buffer of a socket's read alive.
      parts.push(Buffer.from(chunk));
    }
  } catch {
    throw invalidRequest('the connection ended before the whole body had arrived');
  }
  requireWithin(bytes, bytesMax);
  return Buffer.concat(parts);
}

function parse(bytes: Buffer): unknown {
  try {
    return bytes.length === 0 ? undefined : JSON.parse(jsonText(bytes));
  } catch {
    throw notJson();
  }
}

function requireWithin(bytes: number, bytesMax: number): void {
  if (bytes > bytesMax)
    throw new HttpFailure(413, 'MESSAGE_TOO_LARGE', `the body has more than ${bytesMax} bytes`);
}

const notJson = (): HttpFailure => new HttpFailure(400, 'INVALID_INPUT', 'the body is not JSON in UTF-8');
