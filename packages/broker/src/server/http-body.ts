/** Checks and reads the bodies of HTTP requests. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { pause } from '../runtime/deadline.ts';
import { HttpRefusal, quoted } from './http-refusal.ts';

/** How long the node drops the body of a refused request before it answers. */
const DISCARD_MILLISECONDS = 1_000;

/** A page of another site can make a browser send these types without the server's consent. */
const CROSS_SITE_TYPES: ReadonlySet<string> = new Set([
  'application/x-www-form-urlencoded',
  'multipart/form-data',
  'text/plain',
  'text/ping',
  'application/csp-report',
  'application/reports+json',
  'application/expect-ct-report+json',
  'application/xss-auditor-report',
  'application/ocsp-request',
]);

/** The size of a body that is a message's value. Throws if its headers are not acceptable. */
export function valueBytesOf({ headers }: IncomingMessage, messageBytesMax: number): number {
  const [given = ''] = (headers['content-type'] ?? '').split(';');
  const type = given.trim().toLowerCase();
  if (!/^[\w.+-]+\/[\w.+-]+$/.test(type) || CROSS_SITE_TYPES.has(type)) {
    const what = type === '' ? 'a request without a content-type' : `the content-type ${quoted(type)}`;
    const advice = `use application/json or application/octet-stream; with curl, add -H 'content-type: application/octet-stream', or use --json in place of -d`;
    throw new HttpRefusal(415, `${what} is refused, because another site's page could send it; ${advice}`);
  }
  const encoding = headers['content-encoding']?.toLowerCase() ?? 'identity';
  if (encoding !== 'identity')
    throw new HttpRefusal(415, `the body has the content-encoding ${quoted(encoding)}; send it uncompressed`);
  if (headers['content-length'] === undefined)
    throw new HttpRefusal(
      411,
      'the request has no content-length; send the body in one piece, not in chunks',
    );
  const bytes = Number(headers['content-length']);
  if (bytes <= messageBytesMax) return bytes;
  const message = `the body has ${bytes} bytes, and the limit of a message is ${messageBytesMax}`;
  throw new HttpRefusal(413, message, 'MESSAGE_TOO_LARGE');
}

/** Asks for the body if the caller waits for that, and reads it. Throws INVALID_REQUEST. */
export async function readBody(request: IncomingMessage, response: ServerResponse): Promise<Buffer> {
  if (waitsForContinue(request)) response.writeContinue();
  try {
    return Buffer.concat(await request.toArray());
  } catch (cause) {
    throw new RefusalError('INVALID_REQUEST', 'the request is incomplete', { cause });
  }
}

/**
 * Drops the rest of a refused request. Many clients read no answer before they have sent all. If
 * the node closed the connection earlier, they would report a broken pipe in place of the refusal.
 */
export async function discardBody(request: IncomingMessage, clock: Clock): Promise<void> {
  if (request.complete || request.destroyed || waitsForContinue(request)) return;
  await pause(clock, DISCARD_MILLISECONDS, (done) => request.once('close', done).resume());
}

const waitsForContinue = ({ headers, httpVersion }: IncomingMessage): boolean =>
  httpVersion === '1.1' && /\b100-continue\b/i.test(headers.expect ?? '');
