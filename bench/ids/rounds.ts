/** What the parts of the benchmark share: timed loops, in rounds that alternate. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { Cluster } from '@seriatim/client';
import { cpuMicrosOf } from '../../test/support/cost.ts';
import type { ProcessCluster } from '../../test/support/process-cluster.ts';
import { median, percentile } from '../support/statistics.ts';

export const VALUE: Buffer = Buffer.alloc(100, 'v');
export const GROUPS = 1_000;
const WARM_UPS = 2;
const ROUNDS = 5;

export const groupOf = (number: number, groups: number = GROUPS): string => `account-${number % groups}`;
export const messageOf = (number: number, groups?: number): { group: string; value: Buffer } => ({
  group: groupOf(number, groups),
  value: VALUE,
});

/** Makes one request. Each gets a new number. */
export type Request = (number: number) => Promise<unknown>;

export interface Load {
  readonly name: string;
  readonly request: Request;
  /** So many loops each wait for their last request. */
  readonly atOnce: number;
  /** The processes whose CPU time a round prints. */
  readonly pids: Readonly<Record<string, number | undefined>>;
}

/** Requests a second, and the milliseconds of one at the median and at p99. */
export type Figures = Readonly<Record<'rate' | 'p50' | 'p99', number>>;

let requests = 0;

/** Uses the compiled client of a clone, as users do. The sources run more slowly. */
export async function withClient(
  clone: string,
  { endpoints }: ProcessCluster,
  use: (cluster: Cluster) => Promise<void>,
): Promise<void> {
  const client = createRequire(import.meta.url)(join(clone, 'dist/index.cjs'));
  const cluster: Cluster = new client.Cluster({ endpoints });
  await use(cluster).finally(() => cluster.close());
}

/** Runs the loads in turn, in an order that alternates. Gives the median figures of each. */
export async function alternate(loads: readonly Load[], seconds: number): Promise<Figures[]> {
  const results = new Map(loads.map((load): [Load, Figures[]] => [load, []]));
  for (let number = 1 - WARM_UPS; number <= ROUNDS; number++)
    for (const load of number % 2 === 0 ? loads : loads.toReversed()) {
      const figures = await round(load, number > 0 ? `round ${number}` : 'warm-up', seconds);
      if (number > 0) results.get(load)?.push(figures);
    }
  return [...results.values()].map((rounds) => {
    const middle = (name: keyof Figures): number => median(rounds.map((figures) => figures[name]));
    return { rate: middle('rate'), p50: middle('p50'), p99: middle('p99') };
  });
}

export async function round(load: Load, label: string, seconds: number): Promise<Figures> {
  const used = (): number[] => Object.values(load.pids).map((pid = 0) => cpuMicrosOf(pid));
  const [before, start] = [used(), performance.now()];
  const times: number[] = [];
  const loop = async (): Promise<void> => {
    for (let last = performance.now(); last < start + 1_000 * seconds; ) {
      await load.request(requests++);
      const now = performance.now();
      times.push(now - last);
      last = now;
    }
  };
  await Promise.all(Array.from({ length: load.atOnce }, loop));
  const rate = Math.round((1_000 * times.length) / (performance.now() - start));
  const micros = used().map((after, at) => ((after - (before[at] ?? 0)) / times.length).toFixed(1));
  const cpu = Object.keys(load.pids).map((name, at) => `${name} ${micros[at]}`);
  const figures = { rate, p50: percentile(times, 50), p99: percentile(times, 99) };
  console.log(`  ${load.name}, ${label}: ${textOf(figures)}; µs of CPU for each: ${cpu.join(', ')}`);
  return figures;
}

export const textOf = ({ rate, p50, p99 }: Figures): string =>
  `${rate} a second, p50 ${p50.toFixed(2)} ms, p99 ${p99.toFixed(2)} ms`;

/** This process, and the nodes. */
export const pidsOf = (nodes: ProcessCluster): Load['pids'] => ({
  client: process.pid,
  ...Object.fromEntries(nodes.nodes.map(({ id, pid }) => [`node-${id}`, pid])),
});
