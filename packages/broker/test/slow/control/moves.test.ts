import type { ShardId } from '@seriatim/multiraft';
import { PINNED_GROUPS_MAX } from '@seriatim/protocol';
import { beforeEach, describe, expect, test } from 'vitest';
import type { TopicId } from '../../../src/contracts/cluster.ts';
import { groupColumns } from '../../../src/meta/command-codec.ts';
import { FakeCluster } from '../../control/cluster.ts';
import { imageBytes, topicCommand, utf8 } from '../../meta/fakes.ts';

const GROUPS = Array.from({ length: 120 }, (_, at) => `group-${at}`);
let cluster: FakeCluster;
let topic: TopicId;

/** A cluster with a topic of 3 partitions and 40 groups in each. */
beforeEach(async () => {
  cluster = new FakeCluster(3);
  await cluster.start();
  cluster.meta.apply(topicCommand('orders', 3, 3));
  await cluster.clock.pass(500);
  topic = cluster.meta.state(1).topic('orders')?.id as TopicId;
  cluster.meta.apply({ type: 'assignRoutes', topics: [groupColumns(topic, GROUPS.map(utf8))] });
});

const loads = (node = 1): readonly number[] => cluster.meta.state(node).loads(topic);
const shardOf = (partition: number): ShardId =>
  cluster.meta.state(1).topicById(topic)?.partitions[partition]?.shard as ShardId;

/** Moves groups by node 2. Time does not go on by itself. */
function move(groups: readonly string[], to: number, milliseconds = 20_000): Promise<number> {
  const deadline = cluster.clock.now() + milliseconds;
  return cluster.service(2).operations.moveGroups(topic, groups, to, deadline);
}

async function passing<T>(promise: Promise<T>, milliseconds = 3_000): Promise<T> {
  promise.catch(() => {});
  await cluster.clock.pass(milliseconds);
  return promise;
}

describe('groups that move', () => {
  test('are sealed before they are installed, some at a time, and their routes follow', async () => {
    expect(await passing(move(GROUPS, 2))).toBe(GROUPS.length);
    expect(loads(3)).toEqual([0, 0, 120]);
    const { moves } = cluster.administration;
    for (const [at, { type, groups }] of moves.entries()) {
      expect(groups.length).toBeLessThanOrEqual(50);
      if (type === 'install') expect(moves[at - 1]).toMatchObject({ type: 'seal', groups });
    }
    const installed = moves.filter(({ type }) => type === 'install');
    expect(installed.every(({ shard }) => shard === shardOf(2))).toBe(true);
    expect(installed.flatMap(({ groups }) => groups)).toHaveLength(80);
    expect(cluster.service(3).operations.list()[0]).toMatchObject({
      kind: 'moveGroups',
      about: 'orders, to partition 2',
      done: 80,
      total: 80,
      waitsFor: [],
    });
  });

  test('get a higher epoch if the partition refuses the first', async () => {
    cluster.administration.forgotten.set(shardOf(1), cluster.meta.state(1).appliedIndex + 2);
    expect(await passing(move(GROUPS, 1))).toBe(GROUPS.length);
    expect(loads()).toEqual([0, 120, 0]);
  });

  test('wait for each other if two requests name them, and the answers count where they are', async () => {
    const both = Promise.all([move(GROUPS, 0), move([...GROUPS, 'other'], 1)]);
    const counts = await passing(both);
    expect(counts).toEqual([loads()[0], loads()[1]]);
    expect(loads()[0] as number).toBeGreaterThanOrEqual(80);
  });

  test('say at the deadline that they go on, and what they wait for', async () => {
    cluster.electionsHeld = true;
    cluster.leaders.set(shardOf(2), null);
    const late = move(GROUPS, 2, 1_000);
    const refusal = expect(late).rejects.toMatchObject({ code: 'DEADLINE', outcome: 'unknown' });
    await cluster.clock.pass(1_100);
    await refusal;
    const [operation] = cluster.service(1).operations.list();
    expect(operation?.waitsFor).toEqual(['partition 2 of topic "orders" has no leader']);
    cluster.electionsHeld = false;
    cluster.elect();
    await cluster.clock.pass(3_000);
    expect(loads()).toEqual([0, 0, 120]);
  });

  test('say when the partition that they leave has no leader', async () => {
    cluster.electionsHeld = true;
    cluster.leaders.set(shardOf(0), null);
    const moved = move(GROUPS, 2);
    await cluster.clock.pass(1_000);
    const [operation] = cluster.service(1).operations.list();
    expect(operation?.waitsFor).toEqual(['partition 0 of topic "orders" has no leader']);
    cluster.electionsHeld = false;
    cluster.elect();
    expect(await passing(moved)).toBe(GROUPS.length);
  });

  test('stay where they are pinned, also when they end and begin again', async () => {
    const { operations } = cluster.service(2);
    const deadline = cluster.clock.now() + 30_000;
    const names = ['group-0', 'constructor'];
    const pinned = names.map((group) => operations.pinGroup(topic, group, 2, deadline));
    await passing(Promise.all(pinned));
    const partitionOf = (group: string): number => {
      const state = cluster.meta.state(3);
      return state.routePartition(topic, state.findRoute(topic, utf8(group), 0, group.length));
    };
    expect(partitionOf('group-0')).toBe(2);
    expect(await passing(move(GROUPS, 1))).toBe(GROUPS.length - 1);
    expect(partitionOf('group-0')).toBe(2);
    cluster.meta.state(3).restore([...cluster.meta.state(1).image()]);
    cluster.meta.apply({
      type: 'assignRoutes',
      topics: [groupColumns(topic, ['constructor', 'toString'].map(utf8))],
    });
    expect([partitionOf('constructor'), partitionOf('toString')]).toEqual([2, 0]);
    await passing(operations.pinGroup(topic, 'group-0', null, deadline));
    expect(await passing(move(GROUPS, 1))).toBe(GROUPS.length);
  });

  test('go where the last of several requests pins them', async () => {
    const { operations } = cluster.service(2);
    const deadline = cluster.clock.now() + 30_000;
    const pins = [0, 1, 2].map((to) => operations.pinGroup(topic, 'group-0', to, deadline));
    await passing(Promise.all(pins));
    const state = cluster.meta.state(2);
    const partition = state.routePartition(topic, state.findRoute(topic, utf8('group-0'), 0, 7));
    expect(state.topicById(topic)?.pinned).toEqual({ 'group-0': partition });
  });

  test('can be pinned up to a limit', async () => {
    const { operations } = cluster.service(2);
    const deadline = cluster.clock.now() + 30_000;
    const pin = (group: string): Promise<void> => passing(operations.pinGroup(topic, group, 0, deadline), 10);
    for (let at = 0; at < PINNED_GROUPS_MAX; at++) {
      cluster.meta.apply({ type: 'pinGroup', topic, group: `new-${at}`, partition: 0 });
    }
    const message = expect.stringContaining('unpin one first');
    await expect(pin('another')).rejects.toMatchObject({ code: 'INVALID_REQUEST', message });
    await pin('new-5');
  });

  test('are forgotten with their topic', async () => {
    cluster.electionsHeld = true;
    cluster.leaders.set(shardOf(2), null);
    const moved = move(GROUPS, 2);
    await cluster.clock.pass(100);
    const deletion = cluster.service(1).admin.deleteTopic('orders', cluster.clock.now() + 3_000);
    await passing(deletion);
    expect(await moved).toBe(0);
  });

  // Every moment of a move, which takes less than 100 ms here.
  test.each(Array.from({ length: 10 }, (_, at) => at * 10))(
    'arrive although the leader of meta changes %d ms after the beginning',
    async (moment) => {
      const moved = move(GROUPS, 1);
      await cluster.clock.pass(moment);
      cluster.meta.lead(0);
      await cluster.clock.pass(100);
      cluster.meta.state(3).restore([...cluster.meta.state(1).image()]);
      cluster.meta.lead(3);
      expect(await passing(moved)).toBe(GROUPS.length);
      expect(loads(3)).toEqual([0, 120, 0]);
      expect(imageBytes(cluster.meta.state(3)).equals(imageBytes(cluster.meta.state(1)))).toBe(true);
    },
  );
});
