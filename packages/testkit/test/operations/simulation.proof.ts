import { expect, test } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';
import { mutants } from './mutants.ts';

test.each(seeds(24))('seed %d: all features together break no rule, and leave nothing', async (seed) => {
  const { violations, counts } = await bundled.simulateOperations(seed);
  expect(violations).toEqual([]);
  expect(counts['messages']).toBeGreaterThan(0);
});

/** Several mutants share the seed and the actions with which their search begins. */
const beginnings = new Map(mutants.map((mutant) => [`${mutant.seed} ${mutant.actions}`, mutant]));

test.each([...beginnings.values()])(
  'without a mutant, seed $seed with $actions breaks no rule',
  async ({ seed, actions }) => {
    expect((await bundled.simulateOperations(seed, actions.split(','))).violations).toEqual([]);
  },
);
