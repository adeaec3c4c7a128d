import { testMutants } from './mutant-tests.ts';
import { mutants } from './mutants.ts';

testMutants(
  {
    name: 'the simulation',
    program: 'testkit/src/bin/simulate.ts',
    search: ({ seed = 1 }) => ({ seed, count: 60, args: ['--first'], found: /^seed (\d+) at/m }),
  },
  mutants,
);
