/**
 * `npm run simulate -- consumers [--seed N] [--count N] [--messages N] [--first] [--verbose]`:
 * consumers work while streams break, leaders change and processes die.
 */
import { simulateConsumers } from '../consumers/consumer-simulation.ts';
import { outcomeOf, readFlags, runSeeds, SEED_FLAGS } from '../seed-program.ts';

const values = readFlags({ ...SEED_FLAGS, messages: { type: 'string', default: '1000' } });

const { failed, counts, cpu } = await runSeeds(values, async (seed) => {
  const replay = `npm run simulate -- consumers --seed ${seed} --count 1 --messages ${values.messages}`;
  return outcomeOf(seed, await simulateConsumers({ seed, messages: Number(values.messages) }), replay);
});
console.log(JSON.stringify(counts));
console.log(`${values.count} seeds, ${failed} failed, ${cpu}`);
