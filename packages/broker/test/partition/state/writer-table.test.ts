import { ByteReader, ByteWriter } from '@seriatim/bytes';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { WriterTable } from '../../../src/partition/state/writer-table.ts';

const ROWS = [0, 1, 31, 32, 200];

function written(table: WriterTable): Uint8Array {
  const writer = new ByteWriter(64);
  for (const row of ROWS) table.write(row, writer);
  return writer.copy();
}

it('writes the bytes of plain rows after any changes, also from earlier copies', () => {
  const value = fc.oneof(fc.nat(3), fc.nat(), fc.maxSafeNat());
  const fields = fc.option(fc.array(value, { minLength: 9, maxLength: 9 }), { freq: 12 });
  const change = fc.tuple(fc.constantFrom(...ROWS), fc.nat(9), fields, fc.boolean());
  fc.assert(
    fc.property(fc.array(change, { minLength: 60, maxLength: 80 }), (changes) => {
      const table = new WriterTable();
      const model = new Map(ROWS.map((row) => [row, [] as number[][]]));
      const copies: [WriterTable, Uint8Array][] = [];
      for (const [row, wanted, writer, isCopied] of changes) {
        const writers = model.get(row) ?? [];
        const slot = Math.min(wanted, writers.length);
        if (writer === null) {
          writers.length = 0;
          table.delete(row);
        } else {
          writers[slot] = writer;
          table.set(row, slot, Float64Array.from(writer));
          expect(table.of(row)?.find(writer[0])).toBe(writers.findIndex(([id]) => id === writer[0]));
        }
        if (!isCopied) continue;
        const plain = new ByteWriter(64);
        for (const all of model.values()) for (const one of [0, all.length, ...all.flat()]) plain.varint(one);
        copies.push([table.copy(), plain.copy()]);
      }
      for (const [copy, bytes] of copies) expect(Buffer.compare(written(copy), bytes)).toBe(0);
      const [restored, reader] = [new WriterTable(), new ByteReader(written(table))];
      for (const row of ROWS) restored.read(row, reader);
      expect(Buffer.compare(written(restored), written(table))).toBe(0);
    }),
    { numRuns: 40 },
  );
});

it('keeps 63 writers of a group in under 900 bytes, and frees them', () => {
  const table = new WriterTable();
  for (let slot = 0; slot < 63; slot++) {
    const writer = Float64Array.of(
      slot + 2,
      1,
      1,
      1,
      slot * 6e7,
      slot * 8_000,
      slot,
      1.8e12 + slot * 300,
      slot * 4,
    );
    for (let row = 0; row < 64; row++) table.set(row, slot, writer);
  }
  expect(table.memoryBytes / 64).toBeGreaterThan(4 * 63);
  expect(table.memoryBytes / 64).toBeLessThan(900);
  for (let row = 0; row < 64; row++) table.delete(row);
  expect([table.size, table.memoryBytes]).toEqual([0, 0]);
});
