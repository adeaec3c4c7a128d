import { expect, test } from 'vitest';
import { simulateOperations } from '../../src/operations/operation-simulation.ts';

import { mutants } from './mutants.ts';

const SEEDS = Array.from({ length: 20 }, (_, at) => at + 5);

test.each(SEEDS)('seed %d: all features together break no rule, and leave nothing', async (seed) => {
  expect((await simulateOperations(seed)).violations).toEqual([]);
});

test.each(mutants)(
  'without the mutant, the simulation does not find that $name',
  async ({ seed, actions }) => {
    expect((await simulateOperations(seed, actions.split(','))).violations).toEqual([]);
  },
);
