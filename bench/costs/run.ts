/**
 * `npm run bench -- costs`: prints what a message, a flush, a request and an idle node cost, summed
 * over all processes. Calls are system calls that read or write, and bytes are what they copy.
 *
 * At low rates, wake-ups are the largest cost. With large messages, copies are: system calls send
 * each byte three times, receive it three times, and write it six times.
 */
import { availableParallelism, cpus } from 'node:os';
import { ProcessCluster } from '../../test/support/process-cluster.ts';
import { measureCosts } from './model.ts';

const ROUND_MILLISECONDS = 3_000;

if (process.platform !== 'linux') {
  console.error('`npm run bench -- costs` needs Linux, because it reads /proc.');
  process.exit(2);
}
console.error('Measuring with three new nodes. This takes two minutes and a few GB of disk space.');
const cluster = await ProcessCluster.start();
process.once('SIGINT', () => void cluster.destroy().finally(() => process.exit(1)));
try {
  const costs = await measureCosts(cluster, ROUND_MILLISECONDS);
  console.log(`${availableParallelism()} cores, ${cpus()[0]?.model}, Node ${process.version}\n`);
  console.log(line('', ['CPU, µs', 'calls', 'wake-ups', 'bytes']));
  for (const [unit, { cpuMicros, calls, wakeUps, bytes }] of Object.entries(costs)) {
    console.log(line(unit, [cpuMicros.toFixed(1), calls.toFixed(2), wakeUps.toFixed(2), bytes.toFixed(0)]));
  }
  console.log('\nSome rows are differences of two measurements, so noise can make them negative.');
} finally {
  await cluster.destroy();
}

function line(name: string, cells: readonly string[]): string {
  return name.padEnd(32) + cells.map((cell) => cell.padStart(10)).join('');
}
