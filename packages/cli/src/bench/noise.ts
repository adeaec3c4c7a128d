import { randomBytes } from 'node:crypto';

/** Far more than a node compresses in one block. */
const PERIOD_BYTES = 1024 * 1024;
const SOURCE = randomBytes(2 * PERIOD_BYTES);
let position = 0;

/** Bytes that no node can compress. Equal bytes would hide the limits of disks and networks. */
export function noise(length: number): Buffer {
  const bytes = Buffer.alloc(length, SOURCE.subarray(position));
  position = (position + length) % PERIOD_BYTES;
  return bytes;
}
