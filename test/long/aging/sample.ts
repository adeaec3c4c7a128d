/** Measures what the nodes and the client use. */
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type NodeProcess, until } from '../../../scripts/lib/node-process.mjs';
import { cpuMicrosOf, ownBytesOf } from '../../support/cost.ts';
import type { Crossings } from './counters/crossings.ts';
import probe from './counters/probe.cjs';
import { MIB, type Sample, sum, type Usage } from './figures.ts';
import type { LimitedCluster } from './limited-cluster.ts';
import { ORDERS } from './shop/checkout.ts';

const REPORT_MILLISECONDS_MAX = 15_000;

/** Also tells `crossings` what it sees of the counters. */
export async function takeSample(
  cluster: LimitedCluster,
  crossings: Crossings,
  minute: number,
): Promise<Sample> {
  const nodes: Usage[] = [];
  for (const node of cluster.processes.nodes) nodes.push(await nodeUsage(cluster, node, crossings));
  return { minute, nodes, client: await processUsage(process.pid, async () => probe.report(), crossings) };
}

async function nodeUsage(cluster: LimitedCluster, node: NodeProcess, crossings: Crossings): Promise<Usage> {
  const metric = await cluster.metrics(node);
  for (const [counter, name] of Object.entries({ offset: 'high_watermark', 'log index': 'applied_index' })) {
    for (const [labels, value] of metric(name)) if (labels.includes(ORDERS)) crossings.see(counter, value);
  }
  const bytesOf = (folder: string): number => bytesIn(join(node.directory, folder));
  return {
    ...(await processUsage(node.pid ?? 0, () => reportOf(node), crossings)),
    cache: sum(metric('entry_cache_bytes').values()) / MIB,
    disk: sum(['segments', 'images', 'group-index'].map(bytesOf)) / MIB,
    journal: bytesOf('journal') / MIB,
    index: bytesOf('group-index') / 1024,
    sleeping: sum(metric('sleeping_groups').values()),
  };
}

type Report = ReturnType<typeof probe.report>;

async function processUsage(pid: number, ask: () => Promise<Report>, crossings: Crossings): Promise<Usage> {
  // This comes first, because the report's collection lowers it. The client's only child is the
  // compiler of tsx, which must not count.
  const resident = (pid === process.pid ? process.memoryUsage.rss() : ownBytesOf(pid)) / MIB;
  const { liveBytes, crossed } = await ask();
  for (const crossing of crossed) crossings.crossed.add(crossing);
  const descriptors = readdirSync(`/proc/${pid}/fd`).length;
  return { live: liveBytes / MIB, resident, descriptors, cpuSeconds: cpuMicrosOf(pid) / 1e6 };
}

async function reportOf(node: NodeProcess): Promise<Report> {
  const file = `${node.configFile}.report`;
  rmSync(file, { force: true });
  node.signal('SIGUSR2');
  await until(`the report of node ${node.id}`, REPORT_MILLISECONDS_MAX, () => existsSync(file));
  return JSON.parse(readFileSync(file, 'utf8'));
}

/** The node deletes files meanwhile. */
function bytesIn(path: string): number {
  const found = statSync(path, { throwIfNoEntry: false });
  if (!found?.isDirectory()) return found?.size ?? 0;
  return sum(readdirSync(path).map((name) => bytesIn(join(path, name))));
}
