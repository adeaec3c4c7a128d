/**
 * `npm run simulate -- operations [--seed N] [--count N] [--actions A,B] [--first] [--verbose]`:
 * operators use all features together, while nodes, clocks and disks fail.
 */
import { simulateOperations } from '../operations/operation-simulation.ts';
import { runActionSeeds } from '../seed-program.ts';

await runActionSeeds('operations', simulateOperations);
