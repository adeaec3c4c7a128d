import { expect, test } from 'vitest';
import { testMutants } from '../mutants/mutant-tests.ts';
import { bundled } from '../support/bundled.ts';
import { mutants } from './mutants.ts';

testMutants(
  {
    name: 'the simulation of steps',
    program: 'testkit/src/bin/simulate-steps.ts',
    search: ({ seed, actions, rule }) => ({
      seed,
      count: 150,
      args: ['--actions', actions, '--first'],
      found: new RegExp(`^seed (\\d+): ${rule}:`, 'm'),
    }),
  },
  mutants,
);

test.each(mutants)('without a mutant, seed $seed with $actions breaks no rule', async ({ seed, actions }) => {
  expect((await bundled.simulateSteps(seed, actions.split(','))).violations).toEqual([]);
});
