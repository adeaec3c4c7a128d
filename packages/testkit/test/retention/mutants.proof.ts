import { testMutants } from '../mutants/mutant-tests.ts';
import { mutants } from './mutants.ts';

testMutants(
  {
    name: 'the simulation of retention',
    program: 'testkit/src/bin/simulate-retention.ts',
    search: ({ seed, actions, rule }) => ({
      seed,
      count: 5,
      args: ['--actions', actions, '--first'],
      found: new RegExp(`^seed (\\d+): ${rule}:`, 'm'),
    }),
  },
  mutants,
);
