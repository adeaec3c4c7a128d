import { testMutants } from '../mutants/mutant-tests.ts';
import { mutants } from './mutants.ts';

testMutants(
  {
    name: 'the simulation of an unfit node',
    program: 'testkit/test/unfit-node/outage-main.ts',
    search: ({ seed, actions, rule }) => ({
      seed,
      count: 10,
      args: ['--actions', actions, '--first'],
      found: new RegExp(`^seed (\\d+): (?:.*; )?${rule}:`, 'm'),
    }),
  },
  mutants,
);
