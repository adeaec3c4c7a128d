/** `npm run simulate:nodes -- [--seed N] [--count N] [--verbose]`: nodes join, fail and leave. */
import { parseArgs } from 'node:util';
import { NodeSimulation } from '../nodes/node-simulation.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '100' },
    verbose: { type: 'boolean', default: false },
  },
});

const totals = { seeds: 0, failed: 0, moves: 0, removals: 0, lostDisks: 0, messages: 0 };
for (; totals.seeds < Number(values.count); totals.seeds++) {
  const seed = Number(values.seed) + totals.seeds;
  const simulation = new NodeSimulation(seed);
  const faults = await simulation.run();
  const { events } = simulation.world;
  const count = (text: string): number => events.filter((event) => event.includes(text)).length;
  totals.moves += count('moveReplica\\"');
  totals.removals += count('forgetNode');
  totals.lostDisks += count('loses its disk');
  for (const sent of simulation.clients.sent.values()) totals.messages += sent;
  if (values.verbose) console.log(events.join('\n'));
  if (faults.length === 0) continue;
  totals.failed++;
  console.log(
    `seed ${seed}: ${faults[0]}\nreplay: npm run simulate:nodes -- --seed ${seed} --count 1 --verbose`,
  );
}
console.log(JSON.stringify(totals));
process.exitCode = totals.failed === 0 ? 0 : 1;
