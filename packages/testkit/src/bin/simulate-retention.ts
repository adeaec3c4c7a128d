/**
 * `npm run simulate -- retention [--seed N] [--count N] [--actions A,B] [--first] [--verbose]`:
 * retention meets an outage, a size limit or an expiry.
 */
import { simulateRetention } from '../retention/retention-simulation.ts';
import { runActionSeeds } from '../seed-program.ts';

await runActionSeeds('retention', simulateRetention);
