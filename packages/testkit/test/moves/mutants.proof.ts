import { testMutants } from '../mutants/mutant-tests.ts';
import { moveMutants } from './mutants.ts';

testMutants(
  {
    name: 'the model of moves',
    program: 'testkit/test/moves/model-main.ts',
    search: () => ({ seed: 0, count: 10_000, found: /^noticed in run (\d+)/m }),
  },
  moveMutants,
);
