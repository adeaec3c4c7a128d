import { expect, test } from 'vitest';
import { FairSet } from '../../src/runtime/fair-set.ts';

test('a full set evicts from the largest owner, and owners take turns', () => {
  const set = new FairSet<string>(5);
  const evicted = ['a1', 'b1', 'b2', 'b3', 'a2', 'c1'].flatMap(
    (item) => set.add(item.slice(0, 1), item) ?? [],
  );
  expect(evicted).toEqual(['b1']);
  expect(Array.from({ length: 6 }, () => set.take())).toEqual(['a1', 'b2', 'c1', 'a2', 'b3', undefined]);
});
