/**
 * `npm run bench -- partial-failures [--nodes N] [--tls] [--only PATTERN]`: the longest wait of
 * each kind of work, in milliseconds, with each partial fault. It needs root on Linux.
 *
 * A proxy cuts the links between nodes, and `fsfreeze` stalls their disks. Clients reach all nodes.
 * The run fails if a request fails, a guarantee is broken, or a wait is longer than 3 s.
 */
import { parseArgs } from 'node:util';
import { WORK_KINDS } from '@seriatim/testkit';
import { HalfFailingCluster } from '../test/long/failover/half-failing-cluster.ts';
import { FAULT_SERIES, type PartialFault } from '../test/long/failover/partial-faults.ts';
import { volumesUnavailable } from '../test/support/ext4-volume.ts';

const WAIT_MILLISECONDS_MAX = 3_000;
const WARM_UP_MILLISECONDS = 10_000;

const { values: flags } = parseArgs({
  options: {
    nodes: { type: 'string', default: '3' },
    tls: { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
  },
});
const unavailable = volumesUnavailable();
if (unavailable !== null) throw new Error(unavailable);

const printRow = (cells: readonly unknown[]): void => console.log(`| ${cells.join(' | ')} |`);

const isWanted = ({ name }: PartialFault): boolean => new RegExp(flags.only).test(name);
const violations: string[] = [];
let worst = 0;

/** Plays the faults one after another on a new cluster, and prints their rows. */
async function measure(faults: readonly PartialFault[]): Promise<void> {
  if (faults.length === 0) return;
  const cluster = await HalfFailingCluster.start({
    nodes: Number(flags.nodes),
    tls: flags.tls,
    ownDisks: true,
  });
  // A node can't even be killed while its disk is stalled.
  const stop = (): void => void cluster.close().then(() => process.exit(1));
  process.once('SIGINT', stop).once('SIGTERM', stop);
  try {
    await cluster.use(WARM_UP_MILLISECONDS);
    await cluster.finish();
    cluster.takeLongest();
    for (const { name, play } of faults) {
      await play(cluster);
      const longest = cluster.takeLongest();
      const cells = WORK_KINDS.map((kind) => longest[kind] ?? Number.POSITIVE_INFINITY);
      worst = Math.max(worst, ...cells);
      printRow([name, ...cells]);
    }
    violations.push(...cluster.violations);
  } finally {
    process.off('SIGINT', stop).off('SIGTERM', stop);
    await cluster.close();
  }
}

printRow(['Fault', ...WORK_KINDS]);
console.log(`${'|---'.repeat(WORK_KINDS.length + 1)}|`);
for (const series of FAULT_SERIES) await measure(series.filter(isWanted));
console.log(`\nThe longest wait: ${worst} ms. Violations: ${violations.length}.`);
for (const violation of violations.slice(0, 20)) console.log(violation);
process.exitCode = worst <= WAIT_MILLISECONDS_MAX && violations.length === 0 ? 0 : 1;
