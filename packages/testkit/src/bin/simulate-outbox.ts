/** `npm run simulate -- outbox [--seed N] [--count N] [--actions A,B] [--first] [--verbose]` */
import { runActionSeeds } from '../seed-program.ts';
import { simulateOutbox } from '../steps/outbox-simulation.ts';

await runActionSeeds('outbox', simulateOutbox);
