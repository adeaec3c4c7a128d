import { testMutants } from '../mutants/mutant-tests.ts';
import { producerMutants } from './mutants.ts';

testMutants(
  {
    name: 'the simulation of producers',
    program: 'testkit/src/bin/simulate-producers.ts',
    search: () => ({ seed: 1, count: 80, args: ['--rounds', '30', '--first'], found: /^seed (\d+) at/m }),
  },
  producerMutants,
);
