import { testMutants } from '../mutants/mutant-tests.ts';
import { consumerMutants } from './mutants.ts';

testMutants(
  {
    name: 'the simulation of consumers',
    program: 'testkit/src/bin/simulate-consumers.ts',
    search: () => ({ seed: 1, count: 150, args: ['--messages', '300', '--first'], found: /^seed (\d+) at/m }),
  },
  consumerMutants,
);
