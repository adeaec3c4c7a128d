/** A cancel on three nodes: with workers, across a move, and across a change of leader. */
import type { NodeId } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import { NAMES, withWorkScene } from './simulated-worker.ts';

const { topic, subscription } = NAMES;

it.each([{}, { batch: 10 }])('reaches a worker within 500 ms, and blames nothing: %j', (open) =>
  withWorkScene({}, async ({ cluster, worker, follower, send, until }) => {
    await send(['a1']);
    const one = worker(follower(), open);
    await until(() => one.tasks.length === 1);
    await send(['a2', 'a3']);
    const begun = cluster.clock.now();
    expect(await cluster.admin.subscriptions.cancel(topic, subscription, 'a', { upTo: 2 })).toEqual({
      cancelled: 2,
    });
    await until(() => one.lost.length > 0);
    expect(cluster.clock.now() - begun).toBeLessThan(500);
    expect([one.lost, one.cancelled]).toEqual([[1], [1]]);
    one.finishAll().answer(one.tasks[0]);
    await until(() => one.tasks.length === 2);
    expect(one.tasks.map(({ values }) => values)).toEqual([['a1'], ['a3']]);
    expect((await cluster.admin.groups.get(topic, subscription, 'a')).failures).toBe(0);
  }),
);

it('starts none of the messages that a fast consumer has fetched, once it has returned', () =>
  withWorkScene({}, async ({ cluster, send, sleep, until }) => {
    await send(Array.from({ length: 600 }, (_, at) => `a${at + 1}`));
    const consumer = cluster.consumer(NAMES);
    const started: number[] = [];
    void consumer.run(async ({ sequence }) => {
      if (started.push(sequence) >= 150) await sleep(1);
    });
    await until(() => started.length >= 150);
    await cluster.admin.subscriptions.cancel(topic, subscription, 'a', { upTo: 599 });
    const before = started.filter((sequence) => sequence < 600);
    await sleep(5_000);
    expect(before.length).toBeLessThan(599);
    expect(started).toEqual([...before, 600]);
    await consumer.close();
  }));

it('holds after a killed leader', () =>
  withWorkScene({}, async ({ cluster, simulation, worker, leader, follower, send, sleep, until }) => {
    await send(['a1', 'a2']);
    const first = worker(leader());
    await until(() => first.tasks.length === 1);
    const other = follower();
    await cluster.admin.subscriptions.cancel(topic, subscription, 'a', { upTo: 1 });
    simulation.world.kill(leader() as NodeId);
    await sleep(5_000);
    const second = worker(other).finishAll();
    await sleep(10_000);
    expect(second.tasks.flatMap(({ values }) => values)).toEqual(['a2']);
  }));

it('aborts a handler whose leader has died just before', () =>
  withWorkScene({}, async ({ cluster, simulation, leader, send, sleep, until }) => {
    await send(['a1', 'a2']);
    const consumer = cluster.consumer(NAMES);
    for (const name of ['connected', 'disconnected'] as const) consumer.events.on(name, () => {});
    const signals = new Map<number, AbortSignal>();
    void consumer.run(async ({ sequence, signal }) => {
      signals.set(sequence, signal);
      if (sequence === 1) await until(() => signal.aborted);
    });
    await until(() => signals.size === 1);
    simulation.world.kill(leader() as NodeId);
    await cluster.admin.subscriptions.cancel(topic, subscription, 'a', { upTo: 1 });
    expect(signals.get(1)?.reason).toMatchObject({ code: 'CANCELLED' });
    await sleep(5_000);
    expect([...signals.keys()]).toEqual([1, 2]);
    await consumer.close();
  }));

it.each([
  [1, ['a1', 'a2', 'a3', 'a4', 'a5']],
  [3, ['a1', 'a4', 'a5']],
  [4, ['a1', 'a5']],
  [5, ['a1']],
])('reaches each stay of a group that has moved twice, up to %i', (upTo, expected) =>
  withWorkScene({ partitions: 3 }, async ({ cluster, worker, follower, send, sleep, until }) => {
    const { routes, subscriptions } = cluster.admin;
    await send(['a1', 'a2']);
    const one = worker(follower());
    await until(() => one.tasks.length === 1);
    for (const values of [['a3', 'a4'], ['a5']]) {
      const { partition } = await routes.get(topic, 'a');
      await routes.move(topic, ['a'], (partition + 1) % 3);
      await send(values);
    }
    expect(await subscriptions.cancel(topic, subscription, 'a', { upTo })).toEqual({ cancelled: upTo });
    await until(() => one.cancelled.length === 1);
    one.finishAll().answer(one.tasks[0]);
    await sleep(10_000);
    expect(one.seen).toEqual(expected.map((value) => `${value}#1`));
    const { partitions } = await subscriptions.get(topic, subscription);
    expect(partitions.map(({ unsettled, lost }) => unsettled + lost)).toEqual([0, 0, 0]);
  }),
);
