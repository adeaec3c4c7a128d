import { testMutants } from '../mutants/mutant-tests.ts';
import { moveMutants } from './mutants.ts';

testMutants(
  {
    name: 'the model of moves',
    program: 'broker/test/partition/moves/moves-main.ts',
    args: ['10000'],
    found: /^noticed/m,
  },
  moveMutants,
);
