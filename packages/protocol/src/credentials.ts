import { createHash, randomBytes } from 'node:crypto';
import type { IdentityLimits } from './generated/api.ts';
import { decodeText } from './text.ts';

/** The limits of an identity that has none. */
export const NO_LIMITS: IdentityLimits = {
  connections: 0,
  streams: 0,
  requestsInFlight: 0,
  requestsPerSecond: 0,
  messagesPerSecond: 0,
  bytesPerSecond: 0,
};

/** Generates a token. Its prefix lets scanners find it where it must not be. */
export const drawToken = (): string => `seriatim_${randomBytes(32).toString('base64url')}`;

/** What the cluster stores of a token. A token is too long to guess, so a fast hash is enough. */
export const hashToken = (token: string): string => createHash('sha256').update(token).digest('hex');

/** The name that the certificate of a node must have. */
export const nodeCertificateName = (node: number): string => `seriatim-node-${node}`;

/** Pattern of the name of an identity. */
export const IDENTITY_NAME: RegExp = /^[A-Za-z0-9._@-]{1,128}$/;

/**
 * The text of a PEM file, for OpenSSL. PEM itself is ASCII, and the notes between its blocks can be
 * in any encoding, so this never throws. Joined files have a byte order mark before each part.
 */
export function decodePem(bytes: Uint8Array): string {
  let text: string;
  try {
    text = decodeText(bytes);
  } catch {
    text = Buffer.from(bytes).toString();
  }
  return text.replaceAll('\ufeff', '');
}
