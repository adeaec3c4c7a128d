import { testMutants } from '../mutants/mutant-tests.ts';
import { mutants } from './mutants.ts';

testMutants(
  {
    name: 'the simulation of calls',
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
