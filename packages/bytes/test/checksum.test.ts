import fc from 'fast-check';
import { expect, test } from 'vitest';
import { crc32, crc32OfImmutable, crc32OfRange } from '../src/index.ts';

test('the checksum of immutable bytes is their CRC-32, for every seed and length', () => {
  const seeds = fc.array(fc.integer({ min: 0, max: 0xffff_ffff }), { minLength: 2 });
  fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 300_000 }),
      fc.uint8Array({ minLength: 1 }),
      seeds,
      (length, pattern, all) => {
        const bytes = Buffer.alloc(length, pattern);
        for (const seed of all) expect(crc32OfImmutable(bytes, seed)).toBe(crc32(bytes, seed));
      },
    ),
  );
});

test('the checksum of a range is its CRC-32, for every byte and length', () => {
  const bytes = Uint8Array.from({ length: 400 }, (_, at) => at * 37);
  const ranges = Array.from({ length: 256 }, (_, start) => [1, start % 100].map((length) => [start, length]));
  for (const [start = 0, length = 0] of ranges.flat())
    expect(crc32OfRange(bytes, start, start + length)).toBe(crc32(bytes.subarray(start, start + length)));
});
