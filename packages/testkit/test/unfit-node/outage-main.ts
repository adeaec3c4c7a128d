/** Takes `--seed N --count N --actions FAULT,VICTIM,NODES [--first] [--verbose]`. */
import { readFlags, runSeeds, SEED_FLAGS } from '../../src/seed-program.ts';
import { type Outage, simulateOutage } from './outage.ts';

const flags = readFlags({ ...SEED_FLAGS, actions: { type: 'string', default: 'deaf,meta,3' } });
const [fault, victim, nodes] = flags.actions.split(',');

await runSeeds(flags, async (seed) => {
  const { longest, violations } = await simulateOutage(seed, {
    fault,
    victim,
    nodes: Number(nodes),
  } as Outage);
  return {
    details: JSON.stringify(longest),
    failure: violations.length === 0 ? null : `: ${violations.join('; ')}`,
    replay: `--seed ${seed} --count 1 --actions ${flags.actions}`,
  };
});
