/**
 * `npm run simulate -- jobs [--seed N] [--count N] [--actions killer,closing,cancel] [--first]
 * [--verbose]`: jobs kill their workers, outlast them, or are cancelled.
 */
import { simulateJobs } from '../jobs/job-simulation.ts';
import { ACTION_FLAGS, outcomeOf, readFlags, runSeeds } from '../seed-program.ts';

const values = readFlags(ACTION_FLAGS);
const actions = values.actions === undefined ? '' : ` --actions ${values.actions}`;

const { seeds, failed, counts, cpu } = await runSeeds(values, async (seed) => {
  const replay = `npm run simulate -- jobs --seed ${seed} --count 1${actions}`;
  return outcomeOf(seed, await simulateJobs(seed, values.actions?.split(',')), replay);
});
console.log(JSON.stringify(counts));
console.log(`${seeds} seeds, ${failed} failed, ${cpu}`);
