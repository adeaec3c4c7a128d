/** A pause on three nodes, with consumers that have fetched messages ahead. */
import { deliveriesOf } from '@seriatim/client/internal';
import { describe, expect, it } from 'vitest';
import { NAMES, withWorkScene } from './simulated-worker.ts';

const { topic, subscription } = NAMES;
const VALUES = Array.from({ length: 600 }, (_, at) => `a${at}`);
/** Handlers are fast up to this message, so that the consumer gets many at a time. */
const FAST = 150;

describe.each([
  ['the subscription', {}],
  ['one group', { group: 'a' }],
])('after a pause of %s', (_what, place) => {
  it.each([false, true])('a worker gets no further task, and later all in order; steps: %s', (steps) =>
    withWorkScene({ steps }, async ({ cluster, worker, follower, send, sleep, until }) => {
      const { subscriptions } = cluster.admin;
      const hints: string[] = [];
      await send(VALUES);
      const one = worker(follower());
      one.onTask = (task) => one.tasks.length === FAST || one.answer(task);
      await until(() => one.tasks.length === FAST);
      await subscriptions.pause(topic, subscription, { ...place, onHint: (hint) => hints.push(hint) });
      one.answer(one.tasks.at(-1));
      await sleep(5_000);
      expect([one.tasks.length, one.lost, hints]).toEqual([FAST, [], []]);
      const explained = await cluster.admin.groups.get(topic, subscription, 'a');
      expect(explained).toMatchObject({ settledSequence: FAST, failures: 0 });
      await subscriptions.resume(topic, subscription, place);
      await until(() => one.tasks.length === VALUES.length);
      expect(one.seen).toEqual(VALUES.map((value) => `${value}#1`));
    }),
  );

  it.each(['run', 'loop'])('a consumer begins no further message in a %s', (how) =>
    withWorkScene({}, async ({ cluster, send, sleep, until }) => {
      const { subscriptions } = cluster.admin;
      await send(VALUES);
      const consumer = cluster.consumer(NAMES);
      const seen: string[] = [];
      for (const name of ['leaseLost', 'refused'] as const) consumer.events.on(name, () => seen.push(name));
      const handle = async ({ value }: { value: Buffer }): Promise<void> => {
        if (seen.push(`${value}`) === FAST) await subscriptions.pause(topic, subscription, place);
      };
      const loop = async (): Promise<void> => {
        for await (const message of consumer) await handle(message).then(() => message.ack());
      };
      void (how === 'run' ? consumer.run(handle) : loop());
      await until(() => seen.length >= FAST);
      await sleep(5_000);
      expect(seen).toHaveLength(FAST);
      await subscriptions.resume(topic, subscription, place);
      const resumedAt = cluster.clock.now();
      await until(() => seen.length >= VALUES.length);
      expect(cluster.clock.now() - resumedAt).toBeLessThan(5_000);
      expect(seen).toEqual(VALUES);
      await consumer.close();
    }),
  );
});

it('a batch does not acknowledge the messages that a pause has recalled', () =>
  withWorkScene({}, async ({ cluster, send, sleep }) => {
    const { subscriptions, groups } = cluster.admin;
    await send(['a1']);
    const consumer = cluster.consumer(NAMES);
    const batches = deliveriesOf(consumer);
    const first = await batches.next();
    await cluster.producer().send(topic, [
      { group: 'a', value: 'a2' },
      { group: 'b', value: 'b1' },
    ]);
    await sleep(500);
    await subscriptions.pause(topic, subscription, { group: 'a' });
    const second = await batches.next();
    expect([first, second].map(({ value }) => value?.map((one) => `${one.value}`))).toEqual([['a1'], ['b1']]);
    second.value?.[0]?.ack();
    expect(first.value?.[0]?.settled).toBe(false);
    first.value?.[0]?.ack();
    await consumer.close();
    expect(await groups.get(topic, subscription, 'a')).toMatchObject({ settledSequence: 1 });
  }));

it('a pause names a partition that does not answer, and is stored all the same', () =>
  withWorkScene({}, async ({ cluster, node, leader }) => {
    const { partitions, state } = node(leader());
    const { administration } = partitions.get(state.topic(topic).partitions[0].shard);
    administration.recall = () => Promise.reject(new Error('broken'));
    const hints: string[] = [];
    await cluster.admin.subscriptions.pause(topic, subscription, { onHint: (hint) => hints.push(hint) });
    expect(hints).toEqual([expect.stringContaining('partition 0')]);
    for (const id of [1, 2, 3]) {
      const meta = node(id).state;
      expect(meta.subscription(meta.topic(topic).id, subscription).paused).toBe(true);
    }
  }));
