import { crc32 } from 'node:zlib';

/** Shorter bytes are read again: that costs less than remembering their checksum. */
const REMEMBERED_BYTES_MIN = 16 * 1024;
/** CRC-32's polynomial. As in all polynomials here, the highest bit stands for x^0. */
const POLYNOMIAL = 0xedb8_8320;
const X_TO_THE_8 = 0x0080_0000;

const remembered = new WeakMap<Uint8Array, number>();

/**
 * Gives the same result as `crc32`, for bytes that never change. It reads long bytes only once,
 * even if the seeds differ. So the journal and the segment share the work for a log entry.
 */
export function crc32OfImmutable(bytes: Uint8Array, seed: number): number {
  if (bytes.length < REMEMBERED_BYTES_MIN) return crc32(bytes, seed);
  const unseeded = remembered.get(bytes) ?? crc32(bytes);
  remembered.set(bytes, unseeded);
  // CRC-32 is linear: the seed adds seed * x^(8 * length) to the checksum.
  let shifted = seed;
  for (let left = bytes.length, power = X_TO_THE_8; left > 0; left >>>= 1, power = multiply(power, power)) {
    if ((left & 1) === 1) shifted = multiply(shifted, power);
  }
  return (unseeded ^ shifted) >>> 0;
}

/** Multiplies two polynomials, modulo {@link POLYNOMIAL}. */
function multiply(one: number, other: number): number {
  let product = 0;
  let term = other | 0;
  for (let bits = one | 0; bits !== 0; bits <<= 1) {
    if (bits < 0) product ^= term;
    term = (term >>> 1) ^ (-(term & 1) & POLYNOMIAL);
  }
  return product;
}
