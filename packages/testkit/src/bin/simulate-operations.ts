/**
 * `npm run simulate:operations -- [--seed N] [--count N] [--actions A,B] [--first] [--verbose]`:
 * operators use all features together, while nodes, clocks and disks fail.
 */
import { parseArgs } from 'node:util';
import { simulateOperations } from '../operations/operation-simulation.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '100' },
    actions: { type: 'string' },
    first: { type: 'boolean', default: false },
    verbose: { type: 'boolean', default: false },
  },
});

const counts: Record<string, number> = {};
let [seeds, failed] = [0, 0];
for (; seeds < Number(values.count) && !(values.first && failed > 0); seeds++) {
  const seed = Number(values.seed) + seeds;
  const result = await simulateOperations(seed, values.actions?.split(','));
  for (const [name, count] of Object.entries(result.counts)) counts[name] = (counts[name] ?? 0) + count;
  if (values.verbose) console.log(result.events.join('\n'));
  if (result.violations.length === 0) continue;
  failed++;
  const actions = values.actions === undefined ? '' : ` --actions ${values.actions}`;
  console.log(`seed ${seed}: ${result.violations[0]}`);
  console.log(`replay: npm run simulate:operations -- --seed ${seed} --count 1${actions} --verbose`);
}
console.log(JSON.stringify({ seeds, failed, ...counts }));
process.exitCode = failed === 0 ? 0 : 1;
