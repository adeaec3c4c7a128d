import { expect, it } from 'vitest';
import { KeySlab, type KeySnapshot } from '../../src/tables/key-slab.ts';

const NUMBERS = Array.from({ length: 2_000 }, (_, number) => number);
const keyOf = (number: number, round: number): Buffer => Buffer.alloc(1_000, `${round}:${number};`);
const wrongIn = (keys: KeySnapshot, numbers: readonly number[], round: number): number[] =>
  numbers.filter((number) => !keyOf(number, round).equals(keys.view(number)));

it('gives back the pages of removed keys, while a snapshot keeps them', () => {
  const slab = new KeySlab();
  const kept = NUMBERS.filter((number) => number % 50 === 0);
  const removed = NUMBERS.filter((number) => number % 50 !== 0);
  for (const number of NUMBERS) slab.add(number, keyOf(number, 1), 0, 1_000);
  const [peak, snapshot] = [slab.memoryBytes, slab.snapshot()];
  for (const number of removed) slab.remove(number);
  expect(slab.memoryBytes).toBeLessThan(peak / 5);

  for (const number of removed) slab.add(number, keyOf(number, 2), 0, 1_000);
  expect([wrongIn(slab, kept, 1), wrongIn(slab, removed, 2), wrongIn(snapshot, NUMBERS, 1)]).toEqual([
    [],
    [],
    [],
  ]);
});
