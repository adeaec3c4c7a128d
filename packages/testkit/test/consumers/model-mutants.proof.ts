import { testMutants } from '../mutants/mutant-tests.ts';
import { modelMutants } from './model-mutants.ts';

testMutants(
  {
    name: 'the model of a subscription',
    program: 'broker/test/partition/model/model-main.ts',
    args: ['20000'],
    found: /^noticed/m,
  },
  modelMutants,
);
