/**
 * How long producers wait when nodes fail or change. The proofs `failover`, `life` and `full-disk`
 * in test/ do the same to real processes, whose times depend on the machine.
 */
import type { NodeId } from '@seriatim/multiraft';
import { defaultStorageConfig } from '@seriatim/storage';
import { addressOf, peerAddressOf } from '../../src/nodes/node-addresses.ts';
import { TimedCluster } from './timed-cluster.ts';

const TOPIC = 'orders';
const WARM_UP_MILLISECONDS = 3_000;
/** By then, the leaders of a topic with light load have moved to one node. */
const GATHER_MILLISECONDS = 5_000;
/** About the time that a real process needs to start. */
const START_MILLISECONDS = 1_500;

/** Kills the only replica of one partition. Returns the part of their rate that the others keep. */
export function leaderless(seed: number): Promise<number> {
  const cluster = new TimedCluster(seed, 4);
  return cluster.run(async () => {
    await cluster.admin.topics.create({ name: TOPIC, partitions: 4, replicas: 1 });
    const load = await Load.start(cluster, { groups: 10_000, valueBytes: 10, restMilliseconds: 1_000 });
    const { partitions } = await cluster.admin.topics.get(TOPIC);
    const meta = await metaLeader(cluster);
    const victim = partitions.find(({ leader }) => leader !== meta)?.leader as NodeId;
    const others = partitions.filter(({ leader }) => leader !== victim).map(({ partition }) => partition);
    const count = async (): Promise<number> => {
      const before = load.acknowledged(others);
      await cluster.sleep(3_000);
      return load.acknowledged(others) - before;
    };
    const before = await count();
    cluster.world.kill(victim);
    await cluster.sleep(1_000);
    const without = await count();
    cluster.start(victim);
    await load.stop();
    return without / before;
  });
}

/** Only the client can't reach the leader of a partition. */
export function cutOff(seed: number): Promise<{ pauseMilliseconds: number; leaderChanged: boolean }> {
  const cluster = new TimedCluster(seed);
  return cluster.run(async () => {
    const { load } = await threePartitions(cluster);
    await cluster.sleep(GATHER_MILLISECONDS);
    const leader = await firstLeader(cluster);
    cluster.transport.silent.add(addressOf(leader));
    await cluster.sleep(5_000);
    const leaderChanged = (await firstLeader(cluster)) !== leader;
    cluster.transport.silent.clear();
    return { pauseMilliseconds: await load.stop(), leaderChanged };
  });
}

/** The leader of a partition stands still for 6 s. Returns the longest pause, milliseconds. */
export function frozen(seed: number): Promise<number> {
  const cluster = new TimedCluster(seed);
  return cluster.run(async () => {
    const { load, leader } = await threePartitions(cluster);
    cluster.world.processes.get(leader)?.pause(6_000);
    await cluster.sleep(8_000);
    return load.stop();
  });
}

/** A node comes back with a disk too full for messages. Returns the longest pause, milliseconds. */
export function oneDiskFull(seed: number): Promise<number> {
  const cluster = new TimedCluster(seed);
  return cluster.run(async () => {
    const { load, leader } = await threePartitions(cluster);
    cluster.world.kill(leader);
    await cluster.sleep(START_MILLISECONDS);
    cluster.start(leader);
    const disk = cluster.world.disk(leader);
    disk.capacityBytes = disk.usedBytes + defaultStorageConfig.freeBytesRefuse / 2;
    // Longer than it takes until a node that came back is given leaderships.
    await cluster.sleep(15_000);
    const status = cluster.world.nodes.get(leader)?.storage.store.status();
    if (status !== 'refuse') throw new Error(`the disk of node ${leader} is ${status}`);
    return load.stop();
  });
}

/**
 * 3 nodes become 5, then 3 new ones, under 2 MB a second and with a kill in each phase. Returns the
 * longest pause, milliseconds.
 */
export function replaceNodes(seed: number): Promise<number> {
  const cluster = new TimedCluster(seed);
  const { admin, world } = cluster;
  const add = (node: number): Promise<unknown> => {
    cluster.start(node);
    return admin.nodes.add(node, peerAddressOf(node));
  };
  const phase = async (victim: number, goal: string): Promise<void> => {
    await cluster.until('a replica is relocated', async () =>
      (await admin.operations.list()).some(({ kind, endedMs }) => kind === 'moveReplica' && endedMs === 0),
    );
    world.kill(victim as NodeId);
    await cluster.sleep(START_MILLISECONDS);
    cluster.start(victim);
    await cluster.until(`the nodes are ${goal}`, async () => {
      const { nodes, settled } = await admin.nodes.list();
      return (
        settled && nodes.every(({ replicas }) => replicas >= 4) && nodes.map(({ id }) => id).join() === goal
      );
    });
  };
  return cluster.run(async () => {
    await admin.topics.create({ name: TOPIC });
    const load = await Load.start(cluster, { groups: 100, valueBytes: 1_000, restMilliseconds: 50 });
    for (const node of [4, 5]) await add(node);
    await phase(await metaLeader(cluster), '1,2,3,4,5');
    for (const node of [1, 2]) await admin.nodes.remove(node);
    await phase(4, '3,4,5');
    await add(6);
    await admin.nodes.remove(3);
    await phase(5, '4,5,6');
    await cluster.until('the removed nodes end', () => world.processes.size === 3);
    return load.stop();
  });
}

async function threePartitions(cluster: TimedCluster): Promise<{ load: Load; leader: NodeId }> {
  await cluster.admin.topics.create({ name: TOPIC, partitions: 3, replicas: 3 });
  const load = await Load.start(cluster, { groups: 60, valueBytes: 10, restMilliseconds: 50 });
  await cluster.sleep(cluster.random.between(0, 1_000));
  return { load, leader: await firstLeader(cluster) };
}

const firstLeader = async ({ admin }: TimedCluster): Promise<NodeId> =>
  (await admin.topics.get(TOPIC)).partitions[0]?.leader as NodeId;

const metaLeader = async ({ admin }: TimedCluster): Promise<number> =>
  (await admin.cluster.get()).meta?.leader ?? 0;

interface LoadShape {
  readonly groups: number;
  readonly valueBytes: number;
  /** A group sends its next message at the first multiple of this time after its last receipt. */
  readonly restMilliseconds: number;
}

/** Sends to each group, one message after the other. */
class Load {
  readonly #cluster: TimedCluster;
  readonly #sending: Promise<unknown>;
  /** Acknowledgements by partition. */
  readonly #counts: number[] = [];
  #longestPause = 0;
  #stopped = false;

  static async start(cluster: TimedCluster, shape: LoadShape): Promise<Load> {
    const load = new Load(cluster, shape);
    // The first messages wait for their routes.
    await cluster.sleep(WARM_UP_MILLISECONDS);
    load.#longestPause = 0;
    return load;
  }

  private constructor(cluster: TimedCluster, shape: LoadShape) {
    this.#cluster = cluster;
    const groups = Array.from({ length: shape.groups }, (_, group) => this.#send(`group-${group}`, shape));
    this.#sending = Promise.all(groups).catch((error) => cluster.world.faults.push(`producer: ${error}`));
  }

  acknowledged(partitions: readonly number[]): number {
    return partitions.reduce((sum, partition) => sum + (this.#counts[partition] ?? 0), 0);
  }

  /** Returns the longest time in which one group got no acknowledgement, milliseconds. */
  async stop(): Promise<number> {
    this.#stopped = true;
    await this.#sending;
    return Math.round(this.#longestPause);
  }

  async #send(group: string, { valueBytes, restMilliseconds }: LoadShape): Promise<void> {
    const cluster = this.#cluster;
    const value = Buffer.alloc(valueBytes);
    for (let sequence = 1, last = cluster.now; !this.#stopped; sequence++) {
      const [receipt] = await cluster.producer.send(TOPIC, [{ group, value }]);
      if (receipt?.sequence !== sequence)
        throw new Error(`${group}: ${sequence} became ${receipt?.sequence}`);
      this.#counts[receipt.partition] = (this.#counts[receipt.partition] ?? 0) + 1;
      this.#longestPause = Math.max(this.#longestPause, cluster.now - last);
      last = cluster.now;
      await cluster.sleep(restMilliseconds - (last % restMilliseconds));
    }
  }
}
