import { createHash } from 'node:crypto';
import { SEND_ID_BYTES_MAX } from '@seriatim/protocol';
import { invalidRequest } from './http-failure.ts';

/** Gives the id of a call from the header `Idempotency-Key`, which it reads as a node does. */
export function callIdOf(header: string | undefined, user: string | undefined): string | undefined {
  if (header === undefined) return undefined;
  // Servers join repeated headers in this way.
  if (header.includes(', ')) throw invalidRequest('the header Idempotency-Key has several values');
  const key = /^"([^"\\]*)"$/.exec(header)?.[1] ?? header;
  if (!/^(?!")[ -~]+$/.test(key) || key.length > SEND_ID_BYTES_MAX) {
    const rule = `1 to ${SEND_ID_BYTES_MAX} characters of printable ASCII, such as a UUID`;
    throw invalidRequest(`the Idempotency-Key must be ${rule}`);
  }
  if (user === undefined) return key;
  // No key has the first character, so nobody can spell a user's id. This form must never change:
  // a repeat can reach a server of another release.
  return `§${createHash('sha256')
    .update(JSON.stringify([user, key]))
    .digest('base64url')}`;
}
