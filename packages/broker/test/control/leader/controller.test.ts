import { META_SHARD, type NodeId } from '@seriatim/multiraft';
import type { Index, Term } from '@seriatim/raft';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import type { TopicView } from '../../../src/contracts/cluster.ts';
import { FEATURE_LEVEL, FLOOR_LEVEL } from '../../../src/meta/levels.ts';
import { CALL_KINDS } from '../../../src/peer/call.ts';
import { FakeCluster } from '../cluster.ts';

let cluster: FakeCluster;

beforeEach(async () => {
  cluster = new FakeCluster(3);
  await cluster.start();
});

function createTopic(node: number, name: string, partitions = 6, replicas = 3): Promise<TopicView> {
  return cluster
    .service(node)
    .admin.createTopic(
      { name, partitions, replicas, retentionMs: 0, retentionBytes: 0 },
      cluster.clock.now() + 10_000,
    );
}

const operations = (): string[] =>
  cluster.meta
    .state(2)
    .operations()
    .map(({ kind, state }) => `${kind} ${state}`);

describe('controller', () => {
  test('names the cluster, registers its nodes and raises the feature level', () => {
    const state = cluster.meta.state(2);
    expect(state.clusterId).toBe('c');
    expect(state.nodes().map(({ id, clientAddress }) => `${id} ${clientAddress}`)).toEqual([
      '1 c1',
      '2 c2',
      '3 c3',
    ]);
    expect(state.featureLevel).toBe(FEATURE_LEVEL);
    expect(cluster.services.every(({ ready }) => ready)).toBe(true);
  });

  test('leaves the feature level of an upgraded cluster to the operator', async () => {
    const upgraded = new FakeCluster(3);
    upgraded.meta.lead(1);
    const nodes = [1, 2, 3] as NodeId[];
    upgraded.meta.apply({ type: 'form', clusterId: 'c', nodes });
    for (const id of nodes) {
      const start = { clientAddress: '', peerAddress: '', pid: id, bootNumber: 0, featureLevel: FLOOR_LEVEL };
      upgraded.meta.apply({ type: 'registerNode', id, ...start });
    }
    upgraded.meta.apply({ type: 'raiseFeatureLevel', level: FLOOR_LEVEL });
    upgraded.startServices();
    await upgraded.clock.pass(5_000);
    const state = upgraded.meta.state(2);
    expect(state.nodes().map(({ featureLevel }) => featureLevel)).toEqual(nodes.map(() => FEATURE_LEVEL));
    expect(state.featureLevel).toBe(FLOOR_LEVEL);
  });

  test('confirms the no-op of a new term', async () => {
    const { meta } = cluster;
    const epoch = meta.state(2).routeEpochMax + 1;
    const index = (meta.state(2).appliedIndex + 1) as Index;
    meta.log.push({ index, term: meta.term as Term, type: 'noop', data: new Uint8Array(0) });
    meta.commit();
    expect(meta.state(2).routeCondition(epoch)).toBe('open');
    await cluster.clock.pass(2_000);
    expect(meta.state(2).routeCondition(epoch)).toBe('failed');
  });

  test('a topic is created through any node; the answer comes when every partition has a leader', async () => {
    cluster.electionsHeld = true;
    let created: TopicView | null = null;
    const creation = createTopic(3, 'orders').then((topic) => {
      created = topic;
    });
    await cluster.clock.pass(1_000);
    expect(created).toBeNull();
    expect(cluster.meta.state(3).topic('orders')?.ready).toBe(false);
    expect(operations()).toEqual(['createTopic running']);
    cluster.electionsHeld = false;
    cluster.elect();
    await cluster.clock.pass(100);
    await creation;
    expect(created).toMatchObject({ name: 'orders', ready: true });
    expect(operations()).toEqual(['createTopic done']);
    expect(cluster.led(3)).toEqual([2, 2, 2]);
  });

  test('a topic is placed on nodes that can be reached, as long as there are enough', async () => {
    cluster.network.cut.add(2 as NodeId);
    const creation = createTopic(1, 'orders', 4, 1);
    await cluster.clock.pass(100);
    const nodes = (await creation).partitions.flatMap(({ replicas }) => replicas.map(({ node }) => node));
    expect(nodes).toEqual([1, 3, 1, 3]);
    const needed = createTopic(1, 'payments', 1, 3);
    await cluster.clock.pass(100);
    expect((await needed).partitions[0]?.replicas).toHaveLength(3);
  });

  test('a topic has a name of at most 128 characters', async () => {
    await expect(createTopic(1, 'x'.repeat(129))).rejects.toMatchObject({ code: 'INVALID_TOPIC_NAME' });
    const creation = createTopic(1, 'x'.repeat(128), 1, 1);
    await cluster.clock.pass(100);
    expect((await creation).name).toHaveLength(128);
  });

  test('a new cluster whose nodes have not all registered asks the caller to try again', async () => {
    const young = new FakeCluster(3);
    young.startServices(2);
    young.meta.lead(1);
    await young.clock.pass(300);
    const topic = { name: 'orders', partitions: 1, retentionMs: 0, retentionBytes: 0 };
    const create = (replicas: number): Promise<unknown> =>
      young.service(1).admin.createTopic({ ...topic, replicas }, young.clock.now() + 1_000);
    await expect(create(3)).rejects.toMatchObject({ code: 'NOT_READY', outcome: 'not-applied' });
    await expect(create(4)).rejects.toMatchObject({ code: 'INVALID_REPLICA_COUNT' });
  });

  test('a topic has 8 partitions, and 3 replicas if there are as many nodes', async () => {
    const creation = createTopic(1, 'orders', 0, 0);
    await cluster.clock.pass(100);
    const { partitions, replicas } = await creation;
    expect([partitions.length, replicas]).toEqual([8, 3]);
    const again = createTopic(1, 'orders', 0, 0);
    await cluster.clock.pass(100);
    expect(await again).toMatchObject({ replicas: 3 });
  });

  test('an operation goes on under the next leader of meta', async () => {
    cluster.electionsHeld = true;
    const creation = createTopic(3, 'orders');
    await cluster.clock.pass(500);
    cluster.meta.lead(0);
    cluster.electionsHeld = false;
    cluster.elect();
    await cluster.clock.pass(1_000);
    expect(operations()).toEqual(['createTopic running']);
    cluster.meta.lead(2);
    await cluster.clock.pass(300);
    expect((await creation).ready).toBe(true);
    expect(operations()).toEqual(['createTopic done']);
  });

  test('a deletion ends when the last node has removed the files, also one that was away', async () => {
    const creation = createTopic(1, 'orders');
    await cluster.clock.pass(300);
    await creation;
    cluster.network.cut.add(3);
    cluster.meta.slow.add(3);
    await cluster.service(2).admin.deleteTopic('orders', cluster.clock.now() + 1_000);
    await cluster.clock.pass(1_000);
    expect(cluster.open.get(1)?.size).toBe(0);
    expect(cluster.open.get(3)?.size).toBe(6);
    expect(operations()).toEqual(['createTopic done', 'deleteTopic running']);
    expect([...(cluster.network.callers.get(CALL_KINDS.agent) ?? [])]).toEqual([1]);
    cluster.network.cut.clear();
    cluster.meta.slow.clear();
    cluster.meta.catchUp(3);
    await cluster.clock.pass(1_000);
    expect(cluster.open.get(3)?.size).toBe(0);
    expect(operations()).toEqual(['createTopic done', 'deleteTopic done']);
  });

  test('a replacement whose topic is deleted meanwhile ends', async () => {
    cluster.electionsHeld = true;
    const creation = createTopic(1, 'orders', 2).catch((error: unknown) => error);
    await cluster.clock.pass(300);
    cluster.network.cut.add(3);
    await cluster
      .service(1)
      .context.submit(
        { type: 'replaceReplicas', node: 3 as NodeId, token: 'lost', time: 1 },
        cluster.clock.now() + 1_000,
      );
    await cluster.clock.pass(500);
    expect(operations()).toContain('replaceReplicas running');
    cluster.network.cut.clear();
    await cluster.service(1).admin.deleteTopic('orders', cluster.clock.now() + 1_000);
    await cluster.clock.pass(1_000);
    expect(await creation).toMatchObject({ code: 'UNKNOWN_TOPIC' });
    const [operation] = cluster.meta
      .state(1)
      .operations()
      .filter(({ kind }) => kind === 'replaceReplicas');
    if (operation?.kind !== 'replaceReplicas') throw new Error('no operation');
    expect(operation.replacements.map(({ shard, done }) => [shard, done])).toEqual([
      [1, false],
      [2, true],
      [3, true],
    ]);
  });

  test('leaders go back to a node that was away, and then stay', async () => {
    const creation = createTopic(1, 'orders', 9);
    await cluster.clock.pass(300);
    await creation;
    cluster.network.cut.add(3);
    for (const { shard } of cluster.meta.state(1).topic('orders')?.partitions ?? []) {
      if (cluster.leaders.leader(shard)?.node === 3) cluster.leaders.set(shard, 2);
    }
    await cluster.clock.pass(5_000);
    expect(cluster.led(3)).toEqual([3, 6, 0]);
    cluster.network.cut.clear();
    await cluster.clock.pass(8_000);
    expect(cluster.led(3)).toEqual([3, 3, 3]);
    expect(cluster.transfers).toBe(3);
    await cluster.clock.pass(20_000);
    expect(cluster.transfers).toBe(3);
  });

  test('does nothing where meta is not led, and leaves no timer behind when stopped', async () => {
    cluster.meta.lead(0);
    const before = cluster.meta.propositions;
    await cluster.clock.pass(2_000);
    expect(cluster.meta.propositions).toBe(before);
    await Promise.all(cluster.services.map((service) => service.stop()));
    await cluster.clock.pass(600);
    expect(cluster.clock.timers).toBe(0);
  });
});

describe('admin', () => {
  test.each([
    ['', 1, 1, 'INVALID_TOPIC_NAME'],
    ['a b', 1, 1, 'INVALID_TOPIC_NAME'],
    ['..', 1, 1, 'INVALID_TOPIC_NAME'],
    ['x'.repeat(250), 1, 1, 'INVALID_TOPIC_NAME'],
    ['x', -1, 1, 'INVALID_PARTITION_COUNT'],
    ['x', 1.5, 1, 'INVALID_PARTITION_COUNT'],
    ['x', 1_025, 1, 'INVALID_PARTITION_COUNT'],
    ['x', 1, -1, 'INVALID_REPLICA_COUNT'],
    ['x', 1, 4, 'INVALID_REPLICA_COUNT'],
  ])(
    'topic %j with %d partitions and %d replicas is refused: %s',
    async (name, partitions, replicas, code) => {
      const creation = createTopic(2, name, partitions, replicas).catch((error: unknown) => error);
      await cluster.clock.pass(100);
      expect(await creation).toMatchObject({ code, outcome: 'not-applied' });
      expect(cluster.meta.state(1).topics()).toHaveLength(0);
    },
  );

  test('a topic with other replicas is refused, an unknown one can not be deleted', async () => {
    const creation = createTopic(1, 'orders');
    await cluster.clock.pass(300);
    await creation;
    await expect(createTopic(2, 'orders', 1, 1)).rejects.toMatchObject({ code: 'TOPIC_EXISTS' });
    const deletion = cluster.service(2).admin.deleteTopic('nothing', cluster.clock.now() + 100);
    await expect(deletion).rejects.toMatchObject({ code: 'UNKNOWN_TOPIC' });
  });

  test('a request without a number of replicas finds a topic that this node had not heard of', async () => {
    cluster.meta.slow.add(2);
    const creations = [createTopic(1, 'orders', 6, 1)];
    await cluster.clock.pass(600);
    expect([1, 2].map((node) => cluster.meta.state(node).topic('orders')?.replicas)).toEqual([1, undefined]);
    creations.push(createTopic(2, 'orders', 0, 0));
    cluster.meta.slow.delete(2);
    await cluster.clock.pass(300);
    expect(await Promise.all(creations)).toMatchObject([{ replicas: 1 }, { replicas: 1 }]);
  });

  test('at the deadline it says that the topic exists without leaders', async () => {
    cluster.electionsHeld = true;
    const creation = createTopic(1, 'orders').catch((error: unknown) => error);
    await cluster.clock.pass(10_100);
    expect(await creation).toMatchObject({
      code: 'DEADLINE',
      outcome: 'unknown',
      message: expect.stringContaining('6 of its 6 partitions'),
    });
  });

  test('a producer id is higher than all that any node gave out before', async () => {
    const ask = (node: number) => cluster.service(node).admin.producerId(cluster.clock.now() + 1_000);
    const given: number[] = [];
    for (const node of [1, 2, 3, 1, 3, 2, 1]) given.push(await ask(node));
    expect(given).toEqual([...new Set(given)].sort((a, b) => a - b));
    const together = await Promise.all(Array.from({ length: 90 }, (_, n) => ask((n % 3) + 1)));
    expect(new Set(together).size).toBe(90);
    expect(Math.min(...together)).toBeGreaterThan(Math.max(...given));
  });

  test('without a meta leader a producer id is refused in time', async () => {
    cluster.meta.lead(0);
    const asked = [100, 300].map((milliseconds) =>
      cluster
        .service(1)
        .admin.producerId(cluster.clock.now() + milliseconds)
        .catch((error: unknown) => error),
    );
    await cluster.clock.pass(700);
    for (const outcome of await Promise.all(asked)) expect(outcome).toMatchObject({ code: 'NO_META_LEADER' });
  });
});

describe('with many topics, the control plane', () => {
  /** Creates topics, and returns how often a node has looked up a leader for the last one. */
  async function lookUpsOfLast(from: number, to: number): Promise<number> {
    const lookUps = vi.spyOn(cluster.leaders, 'leader');
    for (let number = from; number < to; number++) {
      // The fake's own elections would look at all shards.
      cluster.electionsHeld = true;
      const creation = createTopic(1, `t${number}`, 3);
      lookUps.mockClear();
      await cluster.clock.pass(50);
      for (const { replicas, shard } of cluster.meta.state(1).topic(`t${number}`)?.partitions ?? [])
        cluster.leaders.set(shard, replicas[0]?.node ?? null);
      await cluster.clock.pass(100);
      await creation;
    }
    const { length } = lookUps.mock.calls;
    lookUps.mockRestore();
    return length;
  }

  test('does as much for a late topic as for an early one, and looks at no partition while idle', async () => {
    const early = await lookUpsOfLast(0, 3);
    expect(await lookUpsOfLast(3, 40)).toBeLessThanOrEqual(1.5 * early);
    await cluster.clock.pass(3_000);
    const lookUps = vi.spyOn(cluster.leaders, 'leader');
    await cluster.clock.pass(3_000);
    expect(lookUps.mock.calls.filter(([shard]) => shard !== META_SHARD)).toEqual([]);
  });

  test('brings a leader back that has left after a long rest', async () => {
    await lookUpsOfLast(0, 3);
    await cluster.clock.pass(5_000);
    const [partition] = cluster.meta.state(1).topic('t1')?.partitions ?? [];
    if (partition === undefined) throw new Error('no partition');
    cluster.leaders.set(partition.shard, partition.replicas[1]?.node ?? null);
    await cluster.clock.pass(3_000);
    expect(cluster.leaders.leader(partition.shard)?.node).toBe(partition.replicas[0]?.node);
  });
});
