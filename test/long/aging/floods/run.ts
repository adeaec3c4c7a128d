/**
 * `npm run soak -- floods [NAME…] [--limit 512MiB] [--nodes 3] [--seconds 120]`
 *
 * Floods real nodes under a real memory limit with each load of floods.ts. No node may be killed,
 * a quiet topic's consumer must go on, all nodes must restart, and refusals must end with the load.
 * The table goes to standard output, and the details to standard error.
 */
import { parseArgs } from 'node:util';
import { limitBytesOf, positiveNumber } from '../arguments.ts';
import { LimitedCluster } from '../limited-cluster.ts';
import { requireVisibleLimit } from '../memory-cgroup.ts';
import { COLUMNS, FloodRun } from './flood-run.ts';
import { FLOODS } from './floods.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    limit: { type: 'string', default: '512MiB' },
    nodes: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '120' },
  },
});
const limitBytes = limitBytesOf(values.limit);
const nodes = Math.ceil(positiveNumber('nodes', values.nodes));
const seconds = positiveNumber('seconds', values.seconds);
const chosen = (positionals.length > 0 ? positionals : Object.keys(FLOODS)).map((name) => {
  const flood = FLOODS[name];
  if (flood === undefined)
    throw new Error(`There is no flood "${name}". Name some of: ${Object.keys(FLOODS).join(', ')}.`);
  return { name, flood };
});
requireVisibleLimit(limitBytes);

const printRow = (cells: readonly (string | number)[]): void => console.log(`| ${cells.join(' | ')} |`);
const head = [`flood (${nodes} × ${values.limit})`, 'result', ...COLUMNS];
printRow(head);
printRow(head.map(() => '---'));
for (const { name, flood } of chosen) {
  const cluster = await LimitedCluster.prepare({ nodes }, limitBytes);
  const run = new FloodRun(cluster, flood);
  await run.run(seconds, limitBytes);
  printRow([
    name,
    run.problems.length === 0 ? 'ok' : 'FAILED',
    ...COLUMNS.map((column) => run.row[column] ?? '-'),
  ]);
  for (const line of [...run.budgets.sort(), ...run.problems]) console.error(`  ${name}: ${line}`);
  if (run.problems.length > 0) process.exitCode = 1;
  await cluster.destroy();
}
process.exit();
