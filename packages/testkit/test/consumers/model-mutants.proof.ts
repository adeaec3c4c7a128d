import { testMutants } from '../mutants/mutant-tests.ts';
import { modelMutants } from './model-mutants.ts';

testMutants(
  {
    name: 'the model of a subscription',
    program: 'testkit/test/consumers/model-main.ts',
    search: () => ({ seed: 0, count: 20_000, found: /^noticed in run (\d+)/m }),
  },
  modelMutants,
);
