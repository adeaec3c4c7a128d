import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { SqsError } from '../sqs-error.ts';

/** How far the time of a request may be from the endpoint's time. */
const SKEW_MILLISECONDS_MAX = 15 * 60_000;
const ALGORITHM = 'AWS4-HMAC-SHA256';
const AUTHORIZATION =
  /^AWS4-HMAC-SHA256 Credential=([^/]+)\/(\d{8}\/[^/]+\/sqs\/aws4_request), ?SignedHeaders=([^,]+), ?Signature=([\da-f]{64})$/;
/** Without these in the signature, a recorded request could be sent elsewhere, or do more. */
const MUST_BE_SIGNED = ['host', 'x-amz-date', 'x-amz-target'];

/**
 * Checks the headers of a request that is signed with AWS Signature Version 4. It returns the
 * check of the body, so that the endpoint reads no body of a caller without a known key id. Both
 * throw an {@link SqsError}. `now` is in milliseconds since 1970.
 */
export function checkSignature<Key extends { readonly secret: string }>(
  request: Pick<IncomingMessage, 'method' | 'url' | 'headersDistinct'>,
  keys: ReadonlyMap<string, Key>,
  now: number,
): (body: Buffer) => Key {
  const header = (name: string): string => {
    const values = Object.hasOwn(request.headersDistinct, name) ? request.headersDistinct[name] : [];
    return (values ?? []).map((value) => value.trim().replace(/\s+/g, ' ')).join(',');
  };
  const [, keyId = '', scope = '', signed = '', signature = ''] =
    AUTHORIZATION.exec(header('authorization')) ?? [];
  const names = signed.split(';');
  if (!MUST_BE_SIGNED.every((name) => names.includes(name))) {
    const message = `the request needs a Signature Version 4 that covers ${MUST_BE_SIGNED.join(', ')}`;
    throw new SqsError('IncompleteSignature', message);
  }
  const known = keys.get(keyId);
  if (known === undefined) throw new SqsError('InvalidClientTokenId', 'the access key id is unknown');
  const date = header('x-amz-date');
  const time = Date.parse(date.replace(/^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)$/, '$1-$2-$3:$4:$5'));
  if (!(Math.abs(now - time) <= SKEW_MILLISECONDS_MAX && date.startsWith(scope.slice(0, 8)))) {
    throw new SqsError(
      'RequestExpired',
      `X-Amz-Date is more than 15 minutes from ${new Date(now).toISOString()}`,
    );
  }
  return (body) => {
    const path = (request.url ?? '/').split('/').map(encodeURIComponent).join('/');
    const headers = names.map((name) => `${name}:${header(name)}\n`).join('');
    // The JSON protocol has no query string.
    const canonical = [request.method, path, '', headers, signed, sha256(body)].join('\n');
    const key = scope.split('/').reduce(hmac, Buffer.from(`AWS4${known.secret}`));
    const expected = hmac(key, [ALGORITHM, date, scope, sha256(canonical)].join('\n'));
    if (timingSafeEqual(expected, Buffer.from(signature, 'hex'))) return known;
    throw new SqsError('SignatureDoesNotMatch', 'the signature is wrong; check the secret access key');
  };
}

/** Throws `AccessDenied` unless the header has one of the secrets. Prometheus can send that. */
export function checkBearer(authorization: string, keys: Iterable<{ readonly secret: string }>): void {
  // The time of a comparison of digests says nothing about a secret.
  const given = sha256(authorization);
  for (const { secret } of keys) if (given === sha256(`Bearer ${secret}`)) return;
  throw new SqsError('AccessDenied', 'give the secret of an access key as a bearer token');
}

const sha256 = (content: string | Buffer): string => createHash('sha256').update(content).digest('hex');
const hmac = (key: Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest();
