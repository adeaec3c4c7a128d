import { decodeOr } from '@seriatim/bytes';
import { RefusalError } from '@seriatim/protocol';

/** Reads another node's request. Throws INVALID_REQUEST if the bytes can't be decoded. */
export const readRequest = <T>(decode: (body: Uint8Array) => T, body: Uint8Array): T =>
  decodeOr(decode, body, (cause) => {
    throw new RefusalError('INVALID_REQUEST', `request of another node: ${cause.message}`, { cause });
  });

/** Reads another node's answer. Throws INTERNAL, outcome unknown, if the bytes can't be decoded. */
export const readAnswer = <T>(decode: (body: Uint8Array) => T, body: Uint8Array): T =>
  decodeOr(decode, body, (cause) => {
    const message = `the leader's answer can't be read: ${cause.message}`;
    throw new RefusalError('INTERNAL', message, { outcome: 'unknown', cause });
  });
