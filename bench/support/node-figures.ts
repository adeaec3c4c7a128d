/** Reads the metrics and the memory of running nodes. */

import { ownBytesOf } from '../../test/support/cost.ts';
import type { ProcessCluster } from '../../test/support/process-cluster.ts';

const LOOK_MILLISECONDS = 250;

/** The page of metrics of each node. */
export function scrape(nodes: ProcessCluster): Promise<string[]> {
  return Promise.all(nodes.nodes.map(async (node) => (await nodes.http(node, '/metrics')).text()));
}

/** The values of all series of a metric. */
export function valuesOf(page: string, metric: string): number[] {
  return [...page.matchAll(new RegExp(`^${metric}\\S* (\\S+)`, 'gm'))].map(([, value]) => Number(value));
}

/** Runs `work`, and also gives the most memory that each node had meanwhile, in bytes. */
export async function withPeaks<T>(
  nodes: ProcessCluster,
  work: () => Promise<T>,
): Promise<{ result: T; peaks: number[] }> {
  let peaks: number[] = [];
  const look = (): void => {
    peaks = nodes.nodes.map(({ pid }, at) => Math.max(peaks[at] ?? 0, pid ? ownBytesOf(pid) : 0));
  };
  const timer = setInterval(look, LOOK_MILLISECONDS);
  const result = await work().finally(() => clearInterval(timer));
  look();
  return { result, peaks };
}
