import { crc32 } from 'node:zlib';

/** Shorter bytes are read again: that costs less than remembering their checksum. */
const REMEMBERED_BYTES_MIN = 16 * 1024;
/** CRC-32's polynomial. As in all polynomials here, the highest bit stands for x^0. */
const POLYNOMIAL = 0xedb8_8320;
const X_TO_THE_8 = 0x0080_0000;
/** Up to this length, a loop costs less than a view and a call into the runtime. */
const LOOP_BYTES_MAX = 64;
/** What each value of the lowest byte adds when it is shifted out. */
const OF_BYTE = Int32Array.from({ length: 256 }, (_, byte) => multiply(byte, X_TO_THE_8));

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

/** Gives the same result as `crc32` of `bytes[start, end)`, but faster if these are few. */
export function crc32OfRange(bytes: Uint8Array, start: number, end: number): number {
  if (end - start > LOOP_BYTES_MAX) return crc32(bytes.subarray(start, end));
  let crc = -1;
  for (let at = start; at < end; at++)
    crc = (crc >>> 8) ^ (OF_BYTE[(crc ^ (bytes[at] as number)) & 0xff] as number);
  return ~crc >>> 0;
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
