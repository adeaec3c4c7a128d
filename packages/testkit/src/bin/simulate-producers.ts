/**
 * `npm run simulate -- producers [--seed N] [--count N] [--rounds N] [--first] [--verbose]`:
 * producers retry while answers get lost, leaders change and nodes restart.
 */
import { simulateProducers } from '../producers/producer-simulation.ts';
import { outcomeOf, readFlags, runSeeds, SEED_FLAGS } from '../seed-program.ts';

const values = readFlags({ ...SEED_FLAGS, rounds: { type: 'string', default: '100' } });
const rounds = Number(values.rounds);

const { failed, counts, cpu } = await runSeeds(values, async (seed) => {
  const replay = `npm run simulate -- producers --seed ${seed} --count 1 --rounds ${rounds}`;
  return outcomeOf(seed, await simulateProducers({ seed, rounds }), replay);
});
console.log(JSON.stringify(counts));
console.log(`${Number(values.count) * rounds} rounds, ${failed} seeds failed, ${cpu}`);
