import { testMutants } from '../mutants/mutant-tests.ts';
import { mutants } from './outbox-mutants.ts';

testMutants(
  {
    name: 'the simulation of outboxes',
    program: 'testkit/src/bin/simulate-outbox.ts',
    search: ({ seed, actions, rule }) => ({
      seed,
      count: 20,
      args: ['--actions', actions, '--first'],
      found: new RegExp(`^seed (\\d+): ${rule}:`, 'm'),
    }),
  },
  mutants,
);
