/** `npm run simulate -- steps [--seed N] [--count N] [--actions A,B] [--first] [--verbose]` */
import { runActionSeeds } from '../seed-program.ts';
import { simulateSteps } from '../steps/step-simulation.ts';

await runActionSeeds('steps', simulateSteps);
