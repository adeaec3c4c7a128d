import { expect, test } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';
import { mutants } from './mutants.ts';

test.each(seeds(40, 200))('seed %d: the accounts equal a replay of their messages', async (seed) => {
  const { violations, counts } = await bundled.simulateSteps(seed);
  expect(violations).toEqual([]);
  expect(counts['committedRuns']).toBeGreaterThan(0);
});

test.each(mutants)('without a mutant, seed $seed with $actions breaks no rule', async ({ seed, actions }) => {
  expect((await bundled.simulateSteps(seed, actions.split(','))).violations).toEqual([]);
});
