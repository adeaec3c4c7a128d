/**
 * `npm run bench -- history [--small GIB] [--large GIB] [--written-by CHECKOUT]`: fills one
 * partition to each size, restarts its nodes, and compares their start, their memory and the reads
 * of small groups. With `--written-by`, another built checkout writes the segments. The cluster has
 * two nodes: a leader and a follower. It needs Linux, because it reads /proc.
 */
import { readdirSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { pause } from '../../scripts/lib/node-process.mjs';
import { root } from '../../scripts/lib/prepare.mjs';
import { ProcessCluster } from '../../test/support/process-cluster.ts';
import { secondsSince } from '../support/bulk-send.ts';
import { ask, installProbe } from '../support/probe.ts';
import { fill, TOPIC } from './fill.ts';
import { bytesRead, measureReads } from './reads.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;
const GROWTH_MIB_PER_GIB_MAX = 0.2;
/** Memory has settled when it changes by less than this in a second. */
const SETTLED_BYTES = 64 * 1024;
const SETTLE_SECONDS_MAX = 20;
/** The cached entries would hide the growth: their number depends on the time of the last image. */
const SETTINGS = { entryCacheBytesMax: '1MiB' };
/** A full segment. Its heap is from a heap snapshot: it is far below the noise of two samples. */
const SEGMENT = { bytes: 64 * MIB, heapBytes: 600, seekPointBytes: 64 * 1024 };

const { values } = parseArgs({
  options: {
    small: { type: 'string', default: '0.5' },
    large: { type: 'string', default: '5' },
    'written-by': { type: 'string' },
  },
});
const [smallGib, largeGib] = [Number(values.small), Number(values.large)];
if (!(smallGib > 0 && largeGib > smallGib))
  throw new RangeError('--small must be above 0, and below --large');

await installProbe();
const small = await measure(smallGib);
const large = await measure(largeGib);
const perGib = (figure: 'heap' | 'buffers'): number =>
  (large[figure] - small[figure]) / MIB / (largeGib - smallGib);
const growth = perGib('heap') + perGib('buffers');
console.log(
  `\nMiB for each GiB: ${growth.toFixed(3)} (heap ${perGib('heap').toFixed(3)}, buffers ${perGib('buffers').toFixed(3)}); the goal is below ${GROWTH_MIB_PER_GIB_MAX}`,
);
const segmentsAt10Tb = Math.round(1e13 / SEGMENT.bytes);
console.log(
  `10 TB, calculated: ${segmentsAt10Tb} segments, ${mib(segmentsAt10Tb * SEGMENT.heapBytes)} of heap, and a start checks up to ${mib(segmentsAt10Tb * SEGMENT.seekPointBytes)}`,
);

async function measure(gib: number): Promise<{ heap: number; buffers: number }> {
  const nodes = await ProcessCluster.prepare({ nodes: 2, settings: SETTINGS });
  try {
    const { program } = nodes.node(1);
    const writer = resolve(values['written-by'] ?? root, relative(root, program));
    for (const node of nodes.nodes) node.program = writer;
    await nodes.startAll();
    const filling = performance.now();
    await fill(nodes, gib * GIB);
    console.log(`\n${gib} GiB, written in ${secondsSince(filling).toFixed(0)} s`);
    await Promise.all(nodes.nodes.map((node) => nodes.stop(node)));
    for (const node of nodes.nodes) node.program = program;
    const starting = performance.now();
    await nodes.startAll();
    const leader = await nodes.leaderOf(TOPIC, 0);
    console.log(
      `start: ${secondsSince(starting).toFixed(1)} s, ${mib(bytesRead(leader))} read, with the journal`,
    );
    const { heapUsed: heap, arrayBuffers: buffers } = await settledMemory(leader.pid);
    const names = readdirSync(join(leader.directory, 'segments'), { recursive: true, encoding: 'utf8' });
    const segments = names.filter((name) => name.endsWith('.index')).length;
    console.log(`leader: ${segments} closed segments, heap ${mib(heap)}, buffers ${mib(buffers)}`);
    console.table(await measureReads(nodes));
    if (nodes.unexpectedEnds.length > 0) throw new Error(nodes.unexpectedEnds.join('\n'));
    return { heap, buffers };
  } finally {
    await nodes.destroy();
  }
}

/** The probe collects garbage before each look. */
async function settledMemory(pid: number | undefined): Promise<NodeJS.MemoryUsage> {
  let before = 0;
  for (let seconds = 0; seconds < SETTLE_SECONDS_MAX; seconds++) {
    await pause(1_000);
    const memory = await ask(pid, 'memory');
    const bytes = memory.heapUsed + memory.arrayBuffers;
    if (Math.abs(bytes - before) < SETTLED_BYTES) return memory;
    before = bytes;
  }
  throw new Error(`the memory has not settled within ${SETTLE_SECONDS_MAX} s`);
}

function mib(bytes: number): string {
  return `${(bytes / MIB).toFixed(2)} MiB`;
}
