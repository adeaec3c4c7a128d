import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { ManualClock, REAL_TURNS, settle } from '../../../../testkit/test/support/manual-clock.ts';
import { ANYBODY } from '../../../src/access/guard.ts';
import { TrendRecorder } from '../../../src/api/admin/trend-recorder.ts';
import { SLOT_MILLISECONDS, SLOTS_MAX } from '../../../src/api/admin/trend-series.ts';
import { TrendService } from '../../../src/api/admin/trend-service.ts';
import type { TopicView } from '../../../src/contracts/cluster.ts';
import { FakeMetaShard, FakeNetwork, registerNodes, topicCommand } from '../../meta/fakes.ts';
import { createCommand } from '../../meta/subscription-command.ts';

/** Node 1 leads topic a, and node 2 leads topic b. Each has one partition and one subscription. */
function twoNodes() {
  const clock = new ManualClock({ ...REAL_TURNS, time: 3_000 });
  const [meta, network] = [new FakeMetaShard(2), new FakeNetwork()];
  registerNodes(meta, 2);
  const state = meta.state(1);
  const create = (name: string, leader: number) => {
    meta.apply(topicCommand(name, 1, 1));
    const topic = (state.topics().at(-1) as TopicView).id;
    meta.apply(createCommand(topic, 's', `subscription of ${name}`));
    const subscription = state.subscription(topic, 's')?.id ?? 0;
    return { subscription, leader, stored: 0, unsettled: 0, lost: 0, failures: 0 };
  };
  const [a, b] = [create('a', 1), create('b', 2)];
  const open = (node: number) => {
    const all = () =>
      [a, b].map((one, id) => ({
        shard: { id },
        highWatermark: one.stored,
        dispatch: { standings: () => (one.leader === node ? [one] : []) },
      }));
    const recorder = new TrendRecorder({ clock, state, partitions: { all } as never });
    const context = { calls: network.callsOf(node), clock, node: node as NodeId, state };
    return { recorder, service: new TrendService(context, recorder), stop: recorder.start() };
  };
  const [first, second] = [open(1), open(2)];
  const tick = async (slots = 1): Promise<void> => {
    clock.jump(slots * SLOT_MILLISECONDS);
    await settle();
  };
  const points = async (topic = '', identity = ANYBODY) =>
    (await first.service.trend({ topic, name: topic && 's' }, identity)).points;
  return { a, b, clock, first, meta, network, open, points, second, tick };
}

test('has the last hour for the first caller, and calls no node before that', async () => {
  const { a, b, network, points, tick } = twoNodes();
  for (let slot = 0; slot < SLOTS_MAX + 5; slot++) {
    a.stored += 10;
    b.stored += 4;
    b.unsettled += 1;
    b.lost += 1;
    b.failures += 3;
    await tick();
  }
  expect(network.calls).toBe(0);
  const steady = { partial: false, stored: 14, settled: 12, failures: 3 };
  expect(await points()).toMatchObject(
    Array.from({ length: SLOTS_MAX }, (_, at) => ({ ...steady, unsettled: 6 + at })),
  );
});

test('keeps the past when the leader changes, and takes no total for a rate', async () => {
  const { a, points, tick } = twoNodes();
  for (const change of [
    { stored: 1_000, unsettled: 7, failures: 5 },
    { stored: 1_010, failures: 9 },
    { stored: 1_020, failures: 2, leader: 2 },
    { stored: 1_030, failures: 1 },
  ]) {
    Object.assign(a, change);
    await tick();
  }
  expect(await points('a')).toMatchObject([
    { partial: true, unsettled: 7, stored: 0, failures: 5 },
    { partial: false, unsettled: 7, stored: 10, failures: 4 },
    { partial: true, unsettled: 7, stored: 0, failures: 2 },
    { partial: false, unsettled: 7, stored: 10, failures: 1 },
  ]);
});

test('marks a point as partial if its leader does not answer, or has restarted', async () => {
  const { network, open, points, second, tick } = twoNodes();
  await tick();
  await tick();
  const partial = () => Promise.all(['', 'a', 'b'].map(async (topic) => (await points(topic))[1]?.partial));
  expect(await partial()).toEqual([false, false, false]);
  network.cut.add(2);
  expect(await partial()).toEqual([true, false, true]);
  network.cut.clear();
  second.stop();
  open(2);
  expect(await partial()).toEqual([true, false, true]);
});

test('has no points for a stall, and starts again when the clock is set back', async () => {
  const { a, clock, points, tick } = twoNodes();
  await tick();
  a.stored = 500;
  await tick(5);
  expect(await points()).toMatchObject([{ stored: 0 }, { stored: 0, partial: true }]);
  clock.wall -= 3 * SLOT_MILLISECONDS;
  await tick();
  expect(await points()).toHaveLength(1);
});

test('leaves out the topics that the caller may not see', async () => {
  const { a, b, points, tick } = twoNodes();
  [a.unsettled, b.unsettled] = [1, 10];
  await tick();
  expect(await points('', { ...ANYBODY, grants: ['resolve:b'] })).toMatchObject([{ unsettled: 10 }]);
  expect(await points('', { ...ANYBODY, grants: ['produce:*'] })).toEqual([]);
});

test('forgets the subscriptions of a deleted topic', async () => {
  const { a, clock, first, meta, points, tick } = twoNodes();
  a.unsettled = 1;
  await tick();
  const slot = Math.floor(clock.wallTime() / SLOT_MILLISECONDS);
  const kept = async () => (await first.recorder.sums([a.subscription], slot))[0]?.unsettled;
  expect(await kept()).toBe(1);
  meta.apply({ type: 'deleteTopic', name: 'a', token: 'delete', time: 1 });
  expect(await points()).toMatchObject([{ unsettled: 0 }]);
  await tick();
  expect(await kept()).toBe(0);
});
