import { Cluster } from '@seriatim/client';
import { clientPorts } from '../producers/cut-transport.ts';
import { NODES, SimulatedBrokers, SUBSCRIPTION, TOPIC } from '../producers/simulated-brokers.ts';
import { Random } from '../simulation/random.ts';
import { Scheduler } from '../simulation/scheduler.ts';
import { SimulatedProcess } from '../simulation/simulated-process.ts';
import { FairnessLoad, type FairnessReport, type FairnessWorld, type Mix } from './fairness-load.ts';

const MIX_MILLISECONDS_MAX = 600_000;

/** Runs a mix in virtual time. `nodes` says how many nodes lead the topic's three partitions. */
export function simulateFairness(mix: Mix, nodes: 1 | 3, seed = 1): Promise<FairnessReport> {
  return inVirtualTime((world) => new FairnessLoad(world, mix).run(), nodes, seed);
}

/** Runs any load in the world of {@link simulateFairness}. */
export async function inVirtualTime<T>(
  load: (world: FairnessWorld) => Promise<T>,
  nodes: 1 | 3,
  seed = 1,
): Promise<T> {
  const scheduler = new Scheduler();
  const random = new Random(`fairness/${seed}`);
  const brokers = new SimulatedBrokers(scheduler, random);
  await brokers.start();
  const logs = brokers.topic.partitions.map(({ shard }) => brokers.logs.get(shard));
  while (new Set(logs.map((log) => log?.leader?.owner)).size !== nodes) random.pick(logs)?.elect();
  let processes = 1_000;
  const connect = (): Cluster =>
    new Cluster(clientPorts(brokers, NODES, random, new SimulatedProcess(scheduler, processes++, 1)));
  const world = {
    topic: TOPIC,
    subscription: SUBSCRIPTION,
    connect,
    now: () => scheduler.now,
    sleep: (milliseconds: number) => scheduler.sleep(milliseconds),
    random: () => random.next(),
  };
  const running = load(world);
  await scheduler.finish(running, MIX_MILLISECONDS_MAX);
  return running;
}
