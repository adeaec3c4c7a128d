import { expect, test } from 'vitest';
import { testMutants } from '../mutants/mutant-tests.ts';
import { bundled } from '../support/bundled.ts';
import { mutants } from './mutants.ts';

testMutants(
  {
    name: 'the simulation of operations',
    program: 'testkit/src/bin/simulate-operations.ts',
    search: ({ seed, actions, rule }) => ({
      seed,
      count: 150,
      args: ['--actions', actions, '--first'],
      found: new RegExp(`^seed (\\d+): ${rule}:`, 'm'),
    }),
  },
  mutants,
);

/** Several mutants share the seed and the actions with which their search begins. */
const beginnings = new Map(mutants.map((mutant) => [`${mutant.seed} ${mutant.actions}`, mutant]));

test.each([...beginnings.values()])(
  'without a mutant, seed $seed with $actions breaks no rule',
  async ({ seed, actions }) => {
    expect((await bundled.simulateOperations(seed, actions.split(','))).violations).toEqual([]);
  },
);
