import { Cluster } from '@seriatim/client';
import { SUBSCRIPTION, TOPIC, TopicCluster, type TopicClusterOptions } from '../nodes/topic-cluster.ts';
import { Random } from '../simulation/random.ts';
import { SimulatedProcess } from '../simulation/simulated-process.ts';
import { FairnessLoad, type FairnessReport, type FairnessWorld, type Mix } from './fairness-load.ts';

const MIX_MILLISECONDS_MAX = 600_000;

const CLUSTERS: Readonly<Record<Layout, TopicClusterOptions>> = {
  'one node': { nodes: 1 },
  'three nodes with spread leaders': { flags: ['--spread-leaders=true'] },
  'three nodes with default settings': {},
};

/** Where the leaders of the topic's three partitions are. By default, light load gathers them. */
export type Layout = 'one node' | 'three nodes with spread leaders' | 'three nodes with default settings';
export const LAYOUTS: readonly Layout[] = Object.keys(CLUSTERS) as Layout[];

/** Runs a mix in virtual time. */
export function simulateFairness(mix: Mix, layout: Layout, seed = 1): Promise<FairnessReport> {
  return inVirtualTime((world) => new FairnessLoad(world, mix).run(), layout, seed);
}

/** Runs any load in the world of {@link simulateFairness}. */
export async function inVirtualTime<T>(
  load: (world: FairnessWorld) => Promise<T>,
  layout: Layout,
  seed = 1,
): Promise<T> {
  const random = new Random(`fairness/${seed}`);
  const cluster = new TopicCluster(random.fork('cluster'), CLUSTERS[layout]);
  const { scheduler } = cluster;
  await cluster.form();
  let processes = 1_000;
  const connect = (): Cluster =>
    new Cluster(cluster.clientPorts(random, new SimulatedProcess(scheduler, processes++, 1)));
  const world = {
    topic: TOPIC,
    subscription: SUBSCRIPTION,
    connect,
    now: () => scheduler.now,
    sleep: (milliseconds: number) => scheduler.sleep(milliseconds),
    random: () => random.next(),
  };
  const running = load(world);
  await cluster.finish(running, MIX_MILLISECONDS_MAX);
  return running;
}
