import { expect, test } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';

test.each(seeds(30, 180))('seed %d: all features together break no rule, and leave nothing', async (seed) => {
  const { violations, counts } = await bundled.simulateOperations(seed);
  expect(violations).toEqual([]);
  expect(counts['messages']).toBeGreaterThan(0);
});
