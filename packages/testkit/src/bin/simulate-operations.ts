/**
 * `npm run simulate:operations -- [--seed N] [--count N] [--actions A,B] [--first] [--verbose]`:
 * operators use all features together, while nodes, clocks and disks fail.
 */
import { parseArgs } from 'node:util';
import { simulateOperations } from '../operations/operation-simulation.ts';
import { runSeeds, SEED_FLAGS } from '../seed-program.ts';

const { values } = parseArgs({ options: { ...SEED_FLAGS, actions: { type: 'string' } } });
const actions = values.actions === undefined ? '' : ` --actions ${values.actions}`;

const { seeds, failed, counts } = await runSeeds(values, async (seed) => {
  const { counts, events, violations } = await simulateOperations(seed, values.actions?.split(','));
  return {
    counts,
    details: events.join('\n'),
    failure: violations.length === 0 ? null : `: ${violations[0]}`,
    replay: `npm run simulate:operations -- --seed ${seed} --count 1${actions} --verbose`,
  };
});
console.log(JSON.stringify({ seeds, failed, ...counts }));
