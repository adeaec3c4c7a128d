import type pg from 'pg';
import type { Consumer, NewSubscription } from 'seriatim';
import { inbox } from 'seriatim/postgres';
import { expect, it } from 'vitest';
import { begin, newScene, to, usePostgres } from './scene.ts';

usePostgres();

const STOPPED = {
  code: 'INVALID_SUBSCRIPTION',
  message: expect.stringContaining("forget('orders', 'billing')"),
};

/** The subscription "billing" has handled the messages 1, 2 and 3. */
async function newBilling(settings: Partial<NewSubscription> = {}) {
  const { pool, broker } = await newScene();
  const { cluster } = broker;
  const { subscriptions, topics } = cluster.admin;
  const handled = inbox(pool);
  await handled.ensure();
  await topics.create({ name: 'failed' });
  const create = (topic = 'orders') => subscriptions.create({ topic, name: 'billing', ...settings });
  const newConsumer = (topic = 'orders') => cluster.consumer({ topic, subscription: 'billing' });
  /** Runs a worker until all is handled, and gives the values that it has applied. */
  async function work(topic = 'orders'): Promise<string[]> {
    const seen: string[] = [];
    const consumer = newConsumer(topic);
    const running = consumer.run(handled.handler(({ value }) => void seen.push(`${value}`)));
    await Promise.race([running, broker.drain()]);
    await consumer.close();
    await running;
    return seen.sort();
  }
  async function recreate(): Promise<void> {
    await subscriptions.delete('orders', 'billing');
    await create();
  }
  const send = (topic = 'orders') => cluster.producer().send(topic, [...to('a', '1', '2'), ...to('b', '3')]);
  await create();
  await send();
  expect(await work()).toEqual(['1', '2', '3']);
  return { pool, broker, cluster, subscriptions, topics, handled, create, newConsumer, work, recreate, send };
}

type Billing = Awaited<ReturnType<typeof newBilling>>;

async function addTo(connection: pg.PoolClient, { handled }: Billing, consumer: Consumer): Promise<void> {
  for await (const message of consumer) await handled.add(connection, message).catch(() => message.reject());
}

it.each<[string, (billing: Billing, consumer: Consumer) => Promise<unknown>]>([
  ['single messages', ({ handled }, consumer) => consumer.run(handled.handler(() => expect.unreachable()))],
  [
    'batches',
    ({ handled }, consumer) =>
      consumer.run(
        handled.handler(() => expect.unreachable()),
        { batch: 10 },
      ),
  ],
  [
    'tasks',
    ({ handled }, consumer) =>
      consumer.run(
        handled.handler(() => expect.unreachable()),
        { messagesPerTask: 10 },
      ),
  ],
  ['a loop that rejects', async (billing, consumer) => addTo(await begin(billing.pool), billing, consumer)],
])('stops for a subscription that was created again, and counts nothing against %s', async (_, consume) => {
  const billing = await newBilling({ poisonPolicy: 'skip', deadLetterTopic: 'failed', maxDeliveries: 1 });
  await billing.recreate();
  for (let start = 0; start < 3; start++)
    await expect(consume(billing, billing.newConsumer())).rejects.toMatchObject(STOPPED);
  await billing.handled.forget('orders', 'billing');
  expect([await billing.work(), await billing.broker.messages('failed')]).toEqual([['1', '2', '3'], []]);
});

it('goes on skipping after carryOver, and stops for the next new subscription', async () => {
  const { cluster, handled, recreate, work } = await newBilling();
  await recreate();
  await cluster.producer().send('orders', to('a', '4'));
  await handled.carryOver('orders', 'billing');
  expect(await work()).toEqual(['4']);
  await recreate();
  await expect(work()).rejects.toMatchObject(STOPPED);
});

it('skips what it has applied since forget, also after carryOver', async () => {
  const { subscriptions, handled, recreate, work } = await newBilling();
  for (let round = 0; round < 2; round++) {
    await handled.forget('orders', 'billing');
    await subscriptions.reset('orders', 'billing', 'earliest');
    expect(await work()).toEqual(['1', '2', '3']);
  }
  await recreate();
  await handled.carryOver('orders', 'billing');
  expect(await work()).toEqual([]);
});

it('stops for a topic that was created again', async () => {
  const { topics, create, send, work } = await newBilling();
  await topics.delete('orders');
  await topics.create({ name: 'orders' });
  await create();
  await send();
  await expect(work()).rejects.toMatchObject(STOPPED);
});

it('keeps the subscriptions of the same name in two topics apart', async () => {
  const { topics, subscriptions, handled, create, send, work } = await newBilling();
  await topics.create({ name: 'refunds' });
  await create('refunds');
  await send('refunds');
  await subscriptions.delete('orders', 'billing');
  expect(await work('refunds')).toEqual(['1', '2', '3']);
  await handled.forget('orders', 'billing');
  await subscriptions.reset('refunds', 'billing', 'earliest');
  expect(await work('refunds')).toEqual([]);
});

it('skips after a restart and a reset', async () => {
  const { broker, subscriptions, work } = await newBilling();
  await broker.restart();
  await subscriptions.reset('orders', 'billing', 'earliest');
  expect(await work()).toEqual([]);
});

it('takes over the rows of an inbox without marks', async () => {
  const { pool, subscriptions, recreate, work } = await newBilling();
  await pool.query("delete from seriatim_inbox where expires_at = 'infinity'");
  await subscriptions.reset('orders', 'billing', 'earliest');
  expect(await work()).toEqual([]);
  await recreate();
  await expect(work()).rejects.toMatchObject(STOPPED);
});

it("records a message under its own id, and starts afresh without the subscription's rows", async () => {
  const { pool, broker, recreate, work } = await newBilling();
  const ids = (await broker.messages('orders')).map(({ messageId }) => messageId);
  expect((await pool.query('select from seriatim_inbox where message_id = any($1)', [ids])).rowCount).toBe(3);
  await pool.query("delete from seriatim_inbox where subscription = 'billing'");
  await recreate();
  expect(await work()).toEqual(['1', '2', '3']);
});

it('refuses a wrong name', async () => {
  const { handled } = await newBilling();
  await expect(handled.forget('orders', undefined as never)).rejects.toThrow('subscription');
  await expect(handled.carryOver('', 'billing')).rejects.toThrow('topic');
});
