import { pause } from '../../../scripts/lib/node-process.mjs';
import { type ChaosContext, type Disturbance, oneOf } from './disturbance.ts';
import { TOPICS } from './topics.ts';

const list: readonly Disturbance[] = [
  { name: 'kill a partition leader', weight: 5, run: killPartitionLeader },
  { name: 'kill the meta leader', weight: 3, run: killMetaLeader },
  { name: 'freeze a node', weight: 2, run: freezeNode },
  { name: 'let a node hear no other', weight: 2, run: deafenNode },
  { name: 'restart a node in order', weight: 1, run: restartNode },
  { name: 'kill two nodes', weight: 1, run: killTwo },
  { name: 'kill all nodes', weight: 1, run: killAll },
  { name: 'kill a consumer', weight: 2, run: killConsumer },
  { name: 'freeze a consumer', weight: 2, run: freezeConsumer },
];

/** What happens to nodes and consumers. Each fault ends when the cluster is whole again. */
export const faults: readonly Disturbance[] = list.map(({ run, ...fault }) => ({
  ...fault,
  run: async (context) => {
    await run(context);
    await context.cluster.ready();
  },
}));

/** Of the consumers' subscriptions. */
export const LEASE_MILLISECONDS = 3_000;

const between = (random: () => number, low: number, high: number): number => low + random() * (high - low);

async function killPartitionLeader({ cluster, random }: ChaosContext): Promise<void> {
  const { name } = oneOf(TOPICS, random);
  const { partitions } = await cluster.admin.topics.get(name);
  const node = await cluster.leaderOf(name, oneOf(partitions, random).partition);
  await cluster.kill(node);
  await pause(between(random, 300, 3_000));
  cluster.launch(node);
}

async function killMetaLeader({ cluster, random }: ChaosContext): Promise<void> {
  const node = await cluster.metaLeader();
  await cluster.kill(node);
  await pause(between(random, 300, 3_000));
  cluster.launch(node);
}

async function freezeNode({ cluster, random }: ChaosContext): Promise<void> {
  const node = cluster.node(1 + Math.floor(random() * cluster.nodes.length));
  node.signal('SIGSTOP');
  await pause(between(random, 300, 4_000));
  node.signal('SIGCONT');
}

/** The others still hear it. */
async function deafenNode({ hearing, random }: ChaosContext): Promise<void> {
  hearing.mode = 'silent';
  await pause(between(random, 500, 5_000));
  hearing.mode = 'open';
  hearing.reset();
}

async function restartNode({ cluster, random }: ChaosContext): Promise<void> {
  const node = cluster.node(1 + Math.floor(random() * cluster.nodes.length));
  if (!(await cluster.stop(node))) {
    cluster.unexpectedEnds.push(`node ${node.id} did not stop in order:\n${node.logTail()}`);
  }
  cluster.launch(node);
}

async function killTwo({ cluster, random }: ChaosContext): Promise<void> {
  const spared = 1 + Math.floor(random() * cluster.nodes.length);
  const victims = cluster.nodes.filter((node) => node.id !== spared);
  await Promise.all(victims.map((node) => cluster.kill(node)));
  await pause(between(random, 200, 1_500));
  for (const node of victims) cluster.launch(node);
}

async function killAll({ cluster }: ChaosContext): Promise<void> {
  await cluster.killAll();
  for (const node of cluster.nodes) cluster.launch(node);
}

async function killConsumer({ fleets, random }: ChaosContext): Promise<void> {
  const consumers = oneOf(fleets, random);
  await consumers.kill(oneOf(consumers.names, random));
  consumers.start();
}

/** For less and for more than a lease. */
async function freezeConsumer({ fleets, random }: ChaosContext): Promise<void> {
  const consumers = oneOf(fleets, random);
  const name = oneOf(consumers.names, random);
  consumers.signal(name, 'SIGSTOP');
  await pause(between(random, 500, 2 * LEASE_MILLISECONDS));
  consumers.signal(name, 'SIGCONT');
}
