/** Checks and reads the bodies of HTTP requests. */
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '@seriatim/multiraft';
import { REQUEST_VALUES_MAX, RefusalError } from '@seriatim/protocol';
import { pause } from '../runtime/deadline.ts';
import { HttpRefusal, invalid, quoted } from './http-refusal.ts';

/** How long the node drops the body of a refused request before it answers. */
const DISCARD_MILLISECONDS = 1_000;

/** Largest request with JSON. A message of the default maximum size fits, in Base64. */
const JSON_BYTES_MAX: number = 2 * 1024 * 1024;

/** What a parsed value costs, in bytes of a request. A node keeps about four copies of those. */
const JSON_VALUE_BYTES = 64;
const BEFORE_VALUES: readonly number[] = [...Buffer.from(',[{')];

/**
 * What HTTP clients send unless they are told a type. A page of another site can make a browser
 * send these without the server's consent, so only other programs may use them.
 */
const DEFAULT_TYPES: ReadonlySet<string> = new Set(['', 'application/x-www-form-urlencoded', 'text/plain']);

/** A page can also cause these, and some of them come without any sign of a browser. */
const CROSS_SITE_TYPES: ReadonlySet<string> = new Set([
  'multipart/form-data',
  'text/ping',
  'application/csp-report',
  'application/reports+json',
  'application/expect-ct-report+json',
  'application/xss-auditor-report',
  'application/ocsp-request',
]);

/** What is known of a body's size before it arrives. */
export interface BodySize {
  /** 0 if it comes in chunks. */
  readonly declaredBytes: number;
  readonly bytesMax: number;
  /** If true, the node parses it. */
  readonly isJson?: true;
  /** The refusal above `bytesMax`. It gets the number of bytes as words. */
  readonly tooLarge: (bytes: string) => RefusalError;
}

/** Refuses a POST that a page of another site could have sent. */
export function refuseCrossSite({ headers }: IncomingMessage): void {
  const [given = ''] = (headers['content-type'] ?? '').split(';');
  const type = given.trim().toLowerCase();
  if (mayBeCrossSite(type, headers)) {
    const what = type === '' ? 'a request without a content-type' : `the content-type ${quoted(type)}`;
    const advice = `use application/json or application/octet-stream; with curl, add -H 'content-type: application/octet-stream', or use --json in place of -d`;
    throw new HttpRefusal(415, `${what} is refused, because another site's page could send it; ${advice}`);
  }
}

/** The size of a body that is a message's value. Throws if its headers are not acceptable. */
export function valueSizeOf(request: IncomingMessage, messageBytesMax: number): BodySize {
  refuseCrossSite(request);
  const { headers } = request;
  const encoding = headers['content-encoding']?.toLowerCase() ?? 'identity';
  if (encoding !== 'identity')
    throw new HttpRefusal(415, `the body has the content-encoding ${quoted(encoding)}; send it uncompressed`);
  if (!hasBody(headers))
    throw new HttpRefusal(411, 'the request needs a content-length, or the transfer-encoding chunked');
  return sizeOf(headers, messageBytesMax, (bytes) => {
    const message = `the body has ${bytes} bytes, and the limit of a message is ${messageBytesMax}`;
    return new HttpRefusal(413, message, 'MESSAGE_TOO_LARGE');
  });
}

/** The size of a request to `/api/NAME`. Throws if its headers are not acceptable. */
export function jsonSizeOf({ method, headers }: IncomingMessage): BodySize {
  // A page of another site can't send this content type without the server's consent.
  const isJson = /^application\/json(?:;|$)/.test(headers['content-type'] ?? '');
  if (method !== 'POST' || !isJson || !hasBody(headers))
    throw invalid('use POST, with content-type application/json and a body');
  const size = sizeOf(headers, JSON_BYTES_MAX, (bytes) => {
    const message = `the request has ${bytes} bytes, the limit is ${JSON_BYTES_MAX}`;
    return new RefusalError('BATCH_TOO_LARGE', message);
  });
  return { ...size, isJson: true };
}

/**
 * What a body counts while it is parsed and handled. Many tiny values take far more than their text.
 * Throws BATCH_TOO_LARGE.
 */
export function parsedBytesOf(json: Buffer): number {
  let values = 0;
  for (const byte of BEFORE_VALUES)
    for (let at = json.indexOf(byte); at >= 0; at = json.indexOf(byte, at + 1)) values++;
  if (values <= REQUEST_VALUES_MAX) return json.length + values * JSON_VALUE_BYTES;
  const message = `the request has ${values} commas and opening brackets, the limit is ${REQUEST_VALUES_MAX}`;
  throw new RefusalError('BATCH_TOO_LARGE', message);
}

/**
 * Asks for the body if the caller waits for that, and reads it. Before it takes more memory than
 * was declared, it calls `reserve` with the new total, which may refuse. Throws a refusal.
 */
export async function readBody(
  request: IncomingMessage,
  response: ServerResponse,
  { declaredBytes, bytesMax, tooLarge }: BodySize,
  reserve: (bytes: number) => void,
): Promise<Buffer> {
  if (waitsForContinue(request)) response.writeContinue();
  // A list of tiny chunks would take many times the memory that the limits count.
  let body = Buffer.allocUnsafe(declaredBytes);
  let filled = 0;
  try {
    for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      const needed = filled + chunk.length;
      if (needed > bytesMax) throw tooLarge(`at least ${needed}`);
      if (needed > body.length) {
        const capacity = Math.min(2 ** Math.ceil(Math.log2(needed)), bytesMax);
        reserve(capacity);
        body = Buffer.concat([body], capacity);
      }
      filled += chunk.copy(body, filled);
    }
  } catch (cause) {
    if (cause instanceof RefusalError) throw cause;
    throw new RefusalError('INVALID_REQUEST', 'the request is incomplete', { cause });
  }
  // A waiting call keeps its value, and its limit does not count spare capacity.
  return filled === body.length ? body : Buffer.from(body.subarray(0, filled));
}

/**
 * Drops the rest of a refused request. Many clients read no answer before they have sent all. If
 * the node closed the connection earlier, they would report a broken pipe in place of the refusal.
 */
export async function discardBody(request: IncomingMessage, clock: Clock): Promise<void> {
  const isHeldBack = waitsForContinue(request) && !request.readableDidRead;
  if (request.complete || request.destroyed || isHeldBack) return;
  await pause(clock, DISCARD_MILLISECONDS, (done) => request.once('close', done).resume());
}

function sizeOf(headers: IncomingHttpHeaders, bytesMax: number, tooLarge: BodySize['tooLarge']): BodySize {
  const declaredBytes = Number(headers['content-length'] ?? 0);
  if (declaredBytes > bytesMax) throw tooLarge(`${declaredBytes}`);
  return { declaredBytes, bytesMax, tooLarge };
}

function mayBeCrossSite(type: string, headers: IncomingHttpHeaders): boolean {
  if (DEFAULT_TYPES.has(type)) return isFromBrowser(headers);
  return !/^[\w.+-]+\/[\w.+-]+$/.test(type) || CROSS_SITE_TYPES.has(type);
}

/**
 * A browser adds Origin to each POST, and a page can't prevent that. The other signs cover old
 * browsers, and proxies that remove the header.
 */
const isFromBrowser = (headers: IncomingHttpHeaders): boolean =>
  'origin' in headers || 'sec-fetch-site' in headers || /^Mozilla\//.test(headers['user-agent'] ?? '');

/** Node also accepts `gzip, chunked`, but does not unpack it. */
const hasBody = (headers: IncomingHttpHeaders): boolean =>
  'content-length' in headers || headers['transfer-encoding']?.toLowerCase() === 'chunked';

const waitsForContinue = ({ headers, httpVersion }: IncomingMessage): boolean =>
  httpVersion === '1.1' && /\b100-continue\b/i.test(headers.expect ?? '');
