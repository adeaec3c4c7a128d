import { runMovesModel } from '../../../broker/test/partition/leader/moves/moves-world.ts';
import { runModelProgram } from '../mutants/model-program.ts';

await runModelProgram(runMovesModel);
