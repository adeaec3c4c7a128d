import { testMutants } from '../mutants/mutant-tests.ts';
import { jobMutants } from './mutants.ts';

testMutants(
  {
    name: 'the simulation of jobs',
    program: 'testkit/src/bin/simulate-jobs.ts',
    search: ({ scenario, rules }) => ({
      seed: 1,
      count: 100,
      args: ['--actions', scenario, '--first'],
      found: new RegExp(`^seed (\\d+) at [^]*\\s(?:${rules.join('|')}): `, 'm'),
    }),
  },
  jobMutants,
);
