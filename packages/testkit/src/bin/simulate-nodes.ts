/**
 * `npm run simulate -- nodes [--seed N] [--count N] [--first] [--verbose]`: nodes join, fail and
 * leave.
 */
import { NodeSimulation } from '../nodes/node-simulation.ts';
import { readFlags, runSeeds, SEED_FLAGS } from '../seed-program.ts';

const values = readFlags(SEED_FLAGS);

const { seeds, failed, counts } = await runSeeds(values, async (seed) => {
  const simulation = new NodeSimulation(seed);
  const faults = await simulation.run();
  const { events } = simulation.world;
  const count = (text: string): number => events.filter((event) => event.includes(text)).length;
  return {
    counts: {
      moves: count('moveReplica\\"'),
      removals: count('forgetNode'),
      lostDisks: count('loses its disk'),
      messages: [...simulation.clients.sent.values()].reduce((sum, sent) => sum + sent, 0),
    },
    details: events.join('\n'),
    failure: faults.length === 0 ? null : `: ${faults[0]}`,
    replay: `npm run simulate -- nodes --seed ${seed} --count 1 --verbose`,
  };
});
console.log(JSON.stringify({ seeds, failed, ...counts }));
