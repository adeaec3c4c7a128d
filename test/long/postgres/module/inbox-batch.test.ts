import type pg from 'pg';
import { type ConsumedMessage, fakeMessage, type Identified, Postpone } from 'seriatim';
import { inbox } from 'seriatim/postgres';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { begin, eventually, newPool, newScene, to, usePostgres } from './scene.ts';

usePostgres();

type Message = Identified<ConsumedMessage>;
const fakes = (count: number): Message[] =>
  Array.from({ length: count }, (_, index) => fakeMessage({ group: `group-${index}`, value: `${index}` }));
const book = (messages: readonly { value: unknown }[], transaction: Pick<pg.Pool, 'query'>) =>
  transaction.query('insert into booked select unnest($1::int[])', [messages.map(({ value }) => `${value}`)]);

async function newInbox(pool: pg.Pool) {
  const handled = inbox(pool, { subscription: 'billing' });
  await handled.ensure();
  await pool.query('create table booked (cents integer)');
  const booked = async () => (await pool.query('table booked order by 1')).rows.map(({ cents }) => cents);
  return { pool, handled, booked };
}

async function newBilling() {
  const { pool, broker } = await newScene();
  const { cluster } = broker;
  await cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing', maxDeliveries: 1 });
  return {
    ...(await newInbox(pool)),
    broker,
    cluster,
    newConsumer: () => cluster.consumer({ topic: 'orders', subscription: 'billing' }),
    parked: async () => (await broker.parked()).map(({ group }) => group),
  };
}

it('passes on only the new messages, each once, and makes no call without one', async () => {
  const { handled } = await newInbox(await newPool());
  const [a, b, c] = fakes(3) as [Message, Message, Message];
  const calls: string[] = [];
  const handle = handled.handler((messages: Message[]) =>
    calls.push(messages.map(({ value }) => value).join()),
  );
  for (const batch of [[b], [c, b, a, c], [a, b], []]) await handle(batch);
  expect(calls).toEqual(['1', '2,0']);
});

it('records a batch of any size with as many statements as one message', async () => {
  const { pool, handled } = await newInbox(await newPool());
  const connection = await begin(pool);
  let statements = 0;
  const counting = {
    query(text: string, values: string[]) {
      statements++;
      return connection.query(text, values);
    },
  };
  const messages = fakes(5_000);
  expect(await handled.add(counting, messages[7] as Message)).toBe(true);
  const forOne = statements;
  const added = await handled.add(counting, messages);
  expect([added.length, added[7], statements]).toEqual([4_999, messages[8], 2 * forOne]);
  expect([await handled.add(counting, messages), await handled.add(counting, [])]).toEqual([[], []]);
  const other = fakeMessage({ topic: 'other', group: 'a', value: '' });
  await expect(handled.add(counting, [...fakes(1), other])).rejects.toThrow('one topic');
  await expect(handled.add(pool, fakes(2))).rejects.toThrow('not a pool');
});

it('does not deadlock if batches overlap in opposite orders', async () => {
  const { pool, handled } = await newInbox(await newPool());
  const messages = fakes(101);
  const [middle, ...others] = [await begin(pool), await begin(pool), await begin(pool)];
  await handled.add(middle, messages.slice(50, 51));
  const counts = others.map(async (connection, at) => {
    const added = await handled.add(connection, at === 0 ? messages : messages.toReversed());
    await connection.query('commit');
    return added.length;
  });
  await eventually(async () => (await pool.query('select from pg_locks where not granted')).rowCount === 2);
  await middle.query('commit');
  expect((await Promise.all(counts)).sort()).toEqual([0, 100]);
});

it("skips an outbox's resend within one batch of a typed consumer", async () => {
  const { pool, broker, commit, relay, drained } = await newScene();
  const { handled, booked } = await newInbox(pool);
  await broker.cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing' });
  await commit(to('a', '1', '2'));
  await pool.query('create table backup as table seriatim_outbox');
  relay();
  await drained();
  await pool.query('insert into seriatim_outbox overriding system value table backup');
  await drained();
  const consumer = broker.cluster
    .topic('orders', { schema: z.number() })
    .consumer({ subscription: 'billing' });
  void consumer.run(handled.handler(book), { batch: 10 });
  await broker.drain();
  expect([(await broker.messages('orders')).length, await booked()]).toEqual([4, [1, 2]]);
});

it.each([{ batch: 10 }, { messagesPerTask: 10 }])('fails a bad record alone with %j', async (options) => {
  const { handled, booked, broker, cluster, newConsumer, parked } = await newBilling();
  await cluster
    .producer()
    .send('orders', [...to('a', '1', 'bad', '2'), ...to('b', '3', '4'), ...to('c', '5')]);
  void newConsumer().run(handled.handler(book), options as { batch: number });
  await broker.drain();
  expect([await booked(), await parked()]).toEqual([[1, 3, 4, 5], ['a']]);
});

it('does not record a message that the handler rejects by a call, nor those behind it', async () => {
  const { handled, booked, broker, cluster, newConsumer, parked } = await newBilling();
  await cluster.producer().send('orders', [...to('a', '1', '2'), ...to('b', '3'), ...to('c', '4')]);
  let isFixed = false;
  void newConsumer().run(
    handled.handler(async (messages, transaction) => {
      await book(messages, transaction);
      if (!isFixed) messages.find(({ group }) => group === 'a')?.reject('not yet');
    }),
    { batch: 10 },
  );
  await broker.drain();
  expect([await booked(), await parked()]).toEqual([[3, 4], ['a']]);
  isFixed = true;
  await cluster.admin.groups.resolve('orders', 'billing', 'a', { type: 'retry' });
  await broker.drain();
  expect(await booked()).toEqual([1, 2, 3, 4]);
});

it('lets no ack of the handler outlive a rollback', async () => {
  const { handled, booked, broker, cluster, newConsumer, parked } = await newBilling();
  await cluster.producer().send('orders', [...to('a', '1', '2'), ...to('b', '3')]);
  void newConsumer().run(
    handled.handler(async (messages, transaction) => {
      for (const message of messages) {
        if (`${message.value}` === '2') return void message.reject('it is bad');
        await book([message], transaction);
        await message.ackAndWait();
      }
    }),
    { batch: 10 },
  );
  await broker.drain();
  expect([await booked(), await parked()]).toEqual([[1, 3], ['a']]);
});

it.each([
  ['always conflicts', "do 'begin raise serialization_failure; end'"],
  ['ends its session', 'select pg_terminate_backend(pg_backend_pid())'],
])('a record that %s holds up no other group', async (_what, statement) => {
  const { handled, booked, cluster, newConsumer, parked } = await newBilling();
  await cluster.producer().send('orders', [...to('a', '1'), ...to('b', '2'), ...to('c', '3')]);
  const consumer = newConsumer();
  void consumer.run(
    handled.handler(async (messages, transaction) => {
      await book(messages, transaction);
      if (messages.some(({ group }) => group === 'b')) await transaction.query(statement);
    }),
    { batch: 10 },
  );
  await eventually(async () => (await booked()).length === 2);
  await consumer.close();
  expect([await booked(), await parked()]).toEqual([[1, 3], []]);
});

it("leaves the search to the consumer after the handler's own Postpone", async () => {
  const { handled } = await newInbox(await newPool());
  const messages = fakes(3);
  await expect(handled.handler<Message[]>(() => new Postpone('1s'))(messages)).rejects.toThrow(Postpone);
  expect(messages.map(({ settled }) => settled)).toEqual([false, false, false]);
});

it('postpones a whole batch in an outage', async () => {
  const { pool, handled } = await newInbox(await newPool({ max: 1 }));
  const messages = fakes(3);
  await pool.query('set default_transaction_read_only = on');
  await expect(handled.handler<Message[]>(book)(messages)).rejects.toThrow("can't write to PostgreSQL");
  expect(messages.map(({ settled }) => settled)).toEqual([true, true, true]);
});
