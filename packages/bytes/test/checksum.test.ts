import fc from 'fast-check';
import { expect, test } from 'vitest';
import { crc32, crc32OfImmutable } from '../src/index.ts';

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
