import fc from 'fast-check';
import { runModel } from '../../../broker/test/partition/model/model-world.ts';
import { runModelProgram } from '../mutants/model-program.ts';

await runModelProgram((runs) => {
  // The model has no option for the first run.
  fc.configureGlobal(runs);
  return runModel({ runs: runs.numRuns, seed: runs.seed });
});
