import { testMutants } from '../mutants/mutant-tests.ts';
import { mutants } from './mutants.ts';

for (const mutant of mutants) {
  const { seed, actions, rule } = mutant;
  testMutants(
    {
      name: 'the simulation of operations',
      program: 'testkit/src/bin/simulate-operations.ts',
      args: ['--seed', `${seed}`, '--count', '150', '--actions', actions, '--first'],
      found: new RegExp(`^seed \\d+: ${rule}:`, 'm'),
    },
    [mutant],
  );
}
