import { Cluster } from '@seriatim/client';
import { SUBSCRIPTION, TOPIC, TopicCluster } from '../nodes/topic-cluster.ts';
import { Random } from '../simulation/random.ts';
import { SimulatedProcess } from '../simulation/simulated-process.ts';
import { FairnessLoad, type FairnessReport, type FairnessWorld, type Mix } from './fairness-load.ts';

const MIX_MILLISECONDS_MAX = 600_000;

/** Runs a mix in virtual time. The leaders of three partitions are spread over the `nodes`. */
export function simulateFairness(mix: Mix, nodes: 1 | 3, seed = 1): Promise<FairnessReport> {
  return inVirtualTime((world) => new FairnessLoad(world, mix).run(), nodes, seed);
}

/** Runs any load in the world of {@link simulateFairness}. */
export async function inVirtualTime<T>(
  load: (world: FairnessWorld) => Promise<T>,
  nodes: 1 | 3,
  seed = 1,
): Promise<T> {
  const random = new Random(`fairness/${seed}`);
  const cluster = new TopicCluster(random.fork('cluster'), { nodes, flags: ['--spread-leaders=true'] });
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
