import type { NodeId, ShardId } from '@seriatim/multiraft';
import { beforeEach, describe, expect, test } from 'vitest';
import type { TopicId, TopicView } from '../../src/contracts/cluster.ts';
import type { SubscriptionId } from '../../src/contracts/subscription.ts';
import type { MetaAdmin } from '../../src/control/admin/topics.ts';
import { groupColumns } from '../../src/meta/command-codec.ts';
import { PARTITIONS_MAX, placedPartitions, type TopicRecord } from '../../src/meta/model.ts';
import type { MetaState } from '../../src/meta/state.ts';
import { imageBytes, utf8 } from '../meta/fakes.ts';
import { settings } from '../meta/subscription-command.ts';
import { FakeCluster } from './cluster.ts';

const ADA = { who: 'ada', why: 'because' };
const LATEST = { kind: 1, offset: 0, time: 0 };
let cluster: FakeCluster;
let topic: TopicId;

/** A cluster with a topic of 3 partitions, 2 groups in each, and a subscription from its end. */
async function setUp(): Promise<void> {
  cluster = new FakeCluster(3);
  await cluster.start();
  const until = cluster.clock.now() + 10_000;
  const creation = cluster
    .service(1)
    .admin.createTopic({ name: 'orders', partitions: 3, replicas: 3 }, until);
  await cluster.clock.pass(300);
  topic = (await creation).id;
  assign('old', 6);
  const subscription = cluster
    .service(1)
    .subscriptions.create(topic, 'billing', settings({ start: LATEST }), until);
  await cluster.clock.pass(100);
  await subscription;
}

beforeEach(setUp);

const state = (node = 1): MetaState => cluster.meta.state(node);
const placed = (): readonly ShardId[] => {
  const found = state().topicById(topic);
  return found === undefined ? [] : placedPartitions(found).map(({ shard }) => shard);
};
const seen = (node = 1): number | undefined => state(node).topic('orders')?.partitions.length;
const running = (): string[] =>
  state()
    .operations()
    .filter((operation) => operation.state === 'running')
    .map(({ kind }) => kind);

function assign(prefix: string, groups: number): void {
  const names = Array.from({ length: groups }, (_, at) => utf8(`${prefix}-${at}`));
  cluster.meta.apply({ type: 'assignRoutes', topics: [groupColumns(topic, names)] });
}

function alter(
  changes: Parameters<MetaAdmin['alterTopic']>[1],
  node = 2,
  milliseconds = 20_000,
): Promise<TopicView> {
  return cluster.service(node).admin.alterTopic('orders', changes, cluster.clock.now() + milliseconds);
}

/** The promise's outcome once time has moved on; null while there is none. */
async function after<T>(milliseconds: number, promise: Promise<T>): Promise<T | Error | null> {
  let outcome: T | Error | null = null;
  promise.then(
    (value) => {
      outcome = value;
    },
    (error: Error) => {
      outcome = error;
    },
  );
  await cluster.clock.pass(milliseconds);
  return outcome;
}

describe('a topic that gets more partitions', () => {
  test('keeps its groups where they are, and new groups fill the new partitions first', async () => {
    const before = [...state().routes(topic)];
    expect(await after(500, alter({ partitions: 5 }))).toMatchObject({ ready: true, replicas: 3 });
    expect(seen()).toBe(5);
    assign('new', 4);
    expect(state(3).loads(topic)).toEqual([2, 2, 2, 2, 2]);
    expect([...state().routes(topic)].slice(0, 6)).toEqual(before);
    expect(running()).toEqual([]);
  });

  test('spreads its new replicas and their leaders over the nodes', async () => {
    expect(await after(500, alter({ partitions: 12 }))).toMatchObject({ ready: true });
    expect(cluster.led(3)).toEqual([4, 4, 4]);
    const { partitions = [] } = state().topic('orders') ?? {};
    expect(partitions.map(({ partition }) => partition)).toEqual(Array.from({ length: 12 }, (_, at) => at));
    expect(new Set(partitions.map(({ shard }) => shard)).size).toBe(12);
  });

  test('shows and uses them only when each has a leader and every subscription from its beginning', async () => {
    cluster.electionsHeld = true;
    const growth = alter({ partitions: 4 });
    expect(await after(3_000, growth)).toBeNull();
    const [, , , shard] = placed() as [ShardId, ShardId, ShardId, ShardId];
    cluster.administration.held.add(shard);
    cluster.electionsHeld = false;
    cluster.elect();
    expect(await after(3_000, growth)).toBeNull();
    assign('meanwhile', 3);
    expect([seen(), state().loads(topic)]).toEqual([3, [3, 3, 3]]);
    expect(running()).toEqual(['growTopic']);
    cluster.administration.release();
    expect(await after(50, growth)).toMatchObject({ ready: true });
    expect([seen(), state().loads(topic)]).toEqual([4, [3, 3, 3, 0]]);
    const pins = cluster.administration.steps.filter((item) => item.shard === shard);
    expect(pins.map(({ step }) => step)).toMatchObject([
      { type: 'pin', subscription: 1, generation: 1, start: { kind: 0 } },
    ]);
  });

  test('may be asked for the same again, for more meanwhile, and never for fewer', async () => {
    expect(await after(50, alter({ partitions: 3 }))).toMatchObject({ ready: true });
    cluster.electionsHeld = true;
    const growths = [alter({ partitions: 5 }), alter({ partitions: 5 }, 1), alter({ partitions: 7 }, 3)];
    await cluster.clock.pass(100);
    expect([seen(), placed().length]).toEqual([3, 7]);
    const message = expect.stringContaining('which has 7; allowed are 7 to 1024');
    for (const partitions of [1, 6]) {
      const refusal = { code: 'INVALID_PARTITION_COUNT', outcome: 'not-applied', message };
      expect(await after(50, alter({ partitions, groupsMax: 9 }))).toMatchObject(refusal);
    }
    for (const partitions of [-1, 1.5, PARTITIONS_MAX + 1]) {
      expect(await after(50, alter({ partitions }))).toMatchObject({ code: 'INVALID_PARTITION_COUNT' });
    }
    expect(state().topic('orders')?.groupsMax).not.toBe(9);
    cluster.electionsHeld = false;
    cluster.elect();
    expect(await after(500, Promise.all(growths))).toHaveLength(3);
    expect([seen(), state().loads(topic).length, running()]).toEqual([7, 7, []]);
  });

  test('says at the deadline that it goes on, and it does', async () => {
    cluster.electionsHeld = true;
    const late = { code: 'DEADLINE', outcome: 'unknown' };
    expect(await after(1_100, alter({ partitions: 4 }, 2, 1_000))).toMatchObject(late);
    cluster.electionsHeld = false;
    cluster.elect();
    await cluster.clock.pass(300);
    expect(seen()).toBe(4);
  });

  test('may be deleted meanwhile: nothing is left of it', async () => {
    cluster.electionsHeld = true;
    const growth = alter({ partitions: 9 });
    await cluster.clock.pass(100);
    const shards = placed();
    const deletion = cluster.service(1).admin.deleteTopic('orders', cluster.clock.now() + 1_000);
    expect(await after(1_000, growth)).toMatchObject({ code: 'UNKNOWN_TOPIC' });
    await deletion;
    expect([...cluster.open.values()].map((open) => open.size)).toEqual([0, 0, 0]);
    expect(shards.map((shard) => state().shardOwner(shard))).toEqual(shards.map(() => undefined));
    expect(running()).toEqual([]);
  });

  test('gives a node that lost its disk new replicas in them too', async () => {
    cluster.electionsHeld = true;
    void alter({ partitions: 4 });
    await cluster.clock.pass(100);
    const replicas = (): { readonly node: NodeId; readonly replica: number }[] =>
      placedPartitions(state().topicById(topic) as TopicRecord).flatMap((partition) => partition.replicas);
    const highest = Math.max(...replicas().map(({ replica }) => replica));
    cluster.meta.apply({ type: 'replaceReplicas', node: 2 as NodeId, token: 'lost', time: 1 });
    const own = replicas().filter(({ node }) => node === 2);
    expect([own.length, own.every(({ replica }) => replica > highest)]).toEqual([4, true]);
  });

  test('is the same on a node that got an image in the middle of it', async () => {
    cluster.electionsHeld = true;
    const growth = alter({ partitions: 5 });
    await cluster.clock.pass(100);
    state(3).restore([...state(1).image()]);
    cluster.electionsHeld = false;
    cluster.elect();
    expect(await after(500, growth)).toMatchObject({ ready: true });
    assign('new', 30);
    expect(imageBytes(state(3)).equals(imageBytes(state(1)))).toBe(true);
    expect(state(3).loads(topic)).toEqual(state(1).loads(topic));
  });
});

describe('subscriptions of a topic that grows', () => {
  const all = (id: number): number[] => cluster.administration.generations(id, placed());
  const deadline = (): number => cluster.clock.now() + 20_000;

  const change = (): Promise<unknown> => {
    const { subscriptions } = cluster.service(3);
    return Promise.all([
      subscriptions.create(topic, 'new', settings(), deadline()),
      subscriptions.reset(1 as SubscriptionId, LATEST, ADA, deadline()),
    ]);
  };

  test('that are being created and reset when it begins are the same everywhere', async () => {
    const [first] = placed() as [ShardId];
    cluster.administration.held.add(first);
    const changed = change();
    await cluster.clock.pass(50);
    const growth = alter({ partitions: 5 });
    await cluster.clock.pass(10);
    cluster.administration.release();
    expect(await after(3_000, Promise.all([growth, changed]))).toHaveLength(2);
    expect(all(1)).toEqual([2, 2, 2, 2, 2]);
    expect(all(2)).toEqual([1, 1, 1, 1, 1]);
  });

  test('that are created, reset and deleted while one new partition waits are so in the others too', async () => {
    cluster.electionsHeld = true;
    const growth = alter({ partitions: 5 });
    await cluster.clock.pass(100);
    const [, , , , last] = placed() as ShardId[];
    cluster.administration.held.add(last as ShardId);
    cluster.electionsHeld = false;
    cluster.elect();
    await cluster.clock.pass(100);
    expect(all(1)).toEqual([1, 1, 1, 1, 1]);
    const changed = change();
    await cluster.clock.pass(100);
    cluster.administration.release();
    expect(await after(3_000, Promise.all([growth, changed]))).toHaveLength(2);
    expect(all(1)).toEqual([2, 2, 2, 2, 2]);
    expect(all(2)).toEqual([1, 1, 1, 1, 1]);
    const deletion = cluster.service(3).subscriptions.delete(1 as SubscriptionId, ADA, deadline());
    await cluster.clock.pass(100);
    await deletion;
    expect(all(1)).toEqual([0, 0, 0, 0, 0]);
  });

  test('do not keep it from growing while one is being deleted', async () => {
    const [first] = placed() as [ShardId];
    cluster.administration.held.add(first);
    const { subscriptions } = cluster.service(3);
    const deletion = subscriptions.delete(1 as SubscriptionId, ADA, deadline());
    await cluster.clock.pass(50);
    expect(await after(500, alter({ partitions: 5 }))).toMatchObject({ ready: true });
    expect(running()).toEqual(['deleteSubscription']);
    cluster.administration.release();
    await cluster.clock.pass(50);
    await deletion;
    expect([seen(), running()]).toEqual([5, []]);
  });
});

describe('the leader of meta changes', () => {
  // Every moment of a growth, which takes about 100 ms here.
  test.each(Array.from({ length: 16 }, (_, at) => at * 10))(
    '%d ms after a topic began to grow: the next one goes on',
    async (moment) => {
      const growth = alter({ partitions: 6 }, 3);
      await cluster.clock.pass(moment);
      cluster.meta.lead(0);
      await cluster.clock.pass(100);
      cluster.meta.lead(2);
      expect(await after(3_000, growth)).toMatchObject({ ready: true });
      assign('new', 6);
      expect([seen(3), state(3).loads(topic), running()]).toEqual([6, [2, 2, 2, 2, 2, 2], []]);
      expect(cluster.administration.generations(1, placed())).toEqual([1, 1, 1, 1, 1, 1]);
      expect(
        state()
          .operations()
          .filter(({ kind }) => kind === 'growTopic'),
      ).toHaveLength(1);
    },
  );
});
