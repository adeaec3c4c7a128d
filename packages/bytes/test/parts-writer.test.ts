import { expect, it } from 'vitest';
import { PartsWriter } from '../src/parts-writer.ts';

it('a parts writer begins with a small slab, and doubles it up to 16 KiB', () => {
  const writer = new PartsWriter();
  for (let count = 0; count < 40_000; count++) writer.u8(1);
  const slabs = writer.take().map(({ buffer }) => buffer.byteLength);
  expect(slabs).toEqual([512, 1_024, 2_048, 4_096, 8_192, 16_384, 16_384]);
});
