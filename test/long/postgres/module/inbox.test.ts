import type pg from 'pg';
import { fakeMessage, Postpone, RejectMessage, type TypedMessage } from 'seriatim';
import { inbox } from 'seriatim/postgres';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { begin, eventually, newPool, newScene, to, usePostgres } from './scene.ts';

usePostgres();

type Transaction = Pick<pg.Pool, 'query'>;
const message = fakeMessage({ group: 'a', value: '1' });
const book = (_: unknown, transaction: Transaction) => transaction.query('insert into booked default values');

async function newInbox(given?: pg.Pool) {
  const pool = given ?? (await newPool());
  const handled = inbox(pool, { subscription: 'billing' });
  await handled.ensure();
  await pool.query('create table booked (cents integer)');
  return {
    pool,
    handled,
    count: async (table = 'booked') => (await pool.query(`select from ${table}`)).rowCount,
  };
}

it('handles a message once for each subscription, also side by side', async () => {
  const { pool, handled, count } = await newInbox();
  await Promise.all([message, message, message].map(handled.handler(book)));
  expect(await count()).toBe(1);
  await inbox(pool, { subscription: 'audit' }).handler(book)(message);
  expect(await count()).toBe(2);
});

it.each<[string, (transaction: Transaction) => unknown, string | typeof Postpone]>([
  ['throws', () => Promise.reject(new Error('no')), 'no'],
  ['swallows an error', (transaction) => transaction.query('select 1/0').catch(() => {}), 'savepoint'],
  ['commits', (transaction) => transaction.query('begin; select; commit'), 'tried to commit'],
  ['begins again', (transaction) => transaction.query('rollback; begin'), 'ended its transaction'],
  ['rolls back', (transaction) => transaction.query('rollback'), 'ended its transaction'],
  [
    'loses its connection',
    (transaction) => transaction.query('select pg_terminate_backend(pg_backend_pid())'),
    Postpone,
  ],
])('records nothing if the handler %s', async (_, act, error) => {
  const { handled, count } = await newInbox();
  const handle = handled.handler((one, transaction) => book(one, transaction).then(() => act(transaction)));
  await expect(handle(message)).rejects.toThrow(error);
  expect(await count()).toBe(0);
  await handled.handler(book)(message);
  expect(await count()).toBe(1);
});

it('frees the locks of a handler that hangs when its signal aborts', async () => {
  const { handled, count } = await newInbox();
  const lease = new AbortController();
  const { messageId, topic, group, headers } = message;
  const copy = { messageId, topic, group, headers, signal: lease.signal };
  const hanging = await new Promise<Transaction>((resolve) => {
    void handled.handler<typeof copy>((_, transaction) => new Promise(() => resolve(transaction)))(copy);
  });
  lease.abort();
  await handled.handler(book)(message);
  await expect(book(message, hanging)).rejects.toThrow('has ended');
  expect(await count()).toBe(1);
});

it('commits durably, and limits the idle time, only in its own transaction', async () => {
  const { pool, handled } = await newInbox(await newPool({ max: 1, options: '-c synchronous_commit=off' }));
  const text =
    "select current_setting('synchronous_commit') || ' ' || current_setting('idle_in_transaction_session_timeout') as both";
  const seen: string[] = [];
  await handled.handler(async (_, transaction) => seen.push((await transaction.query(text)).rows[0].both))(
    message,
  );
  expect([...seen, (await pool.query(text)).rows[0].both]).toEqual(['on 1min', 'off 0']);
});

it('records in your own transaction, and refuses wrong arguments', async () => {
  const { pool, handled } = await newInbox();
  await expect(handled.add(pool, message)).rejects.toThrow('not a pool');
  const connection = await begin(pool);
  expect([await handled.add(connection, message), await handled.add(connection, message)]).toEqual([
    true,
    false,
  ]);
  await expect(handled.add(connection, {} as never)).rejects.toThrow('messageId');
  expect(() => inbox(connection, { subscription: 'billing' }).handler(book)).toThrow('needs a pool');
  expect(() => inbox(pool, { subscription: 'billing', keep: 7 })).toThrow('keep');
  expect(() => inbox(pool, { subscription: '' })).toThrow('subscription');
  const { messageId, topic, group, headers } = message;
  await expect(inbox(pool).add(connection, { messageId, topic, group, headers })).rejects.toThrow(
    'no subscription',
  );
  expect(await inbox(pool).add(connection, message)).toBe(true);
});

it('deletes all expired rows, and keeps a new one for 7 days', async () => {
  const { pool, handled, count } = await newInbox();
  await pool.query(
    "insert into seriatim_inbox select 'gone', gen_random_uuid(), now() from generate_series(1, 6000)",
  );
  await handled.handler(book)(message);
  await eventually(async () => (await count('seriatim_inbox')) === 1);
  expect(await count("seriatim_inbox where expires_at - now() between '167 hours' and '168 hours'")).toBe(1);
});

it('skips a row that a restore sends again, but no forwarded copy', async () => {
  const { pool, broker, commit, relay, drained } = await newScene();
  const { handled } = await newInbox(pool);
  const { cluster } = broker;
  await cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing' });
  await commit(to('a', '1'));
  await pool.query('create table backup as table seriatim_outbox');
  relay();
  await drained();
  await pool.query('insert into seriatim_outbox overriding system value table backup');
  await drained();
  const stored = await broker.messages('orders');
  await cluster.producer().send(
    'orders',
    stored.map(({ headers }) => ({ group: 'b', value: '2', headers })),
  );
  const consumer = cluster.topic('orders', { schema: z.number() }).consumer({ subscription: 'billing' });
  void consumer.run(
    handled.handler(({ value }: TypedMessage<number>, transaction) =>
      transaction.query('insert into booked values ($1)', [value * 100]),
    ),
  );
  await broker.drain();
  expect((await pool.query('table booked order by 1')).rows.map(({ cents }) => cents)).toEqual([
    100, 200, 200,
  ]);
});

it('runs no query of a failed handler after its rollback', async () => {
  const { handled, count } = await newInbox();
  let other: Promise<unknown> = Promise.resolve();
  const handle = handled.handler((one, transaction) => {
    other = transaction.query('select').then(() => book(one, transaction));
    return Promise.all([other, Promise.reject(new Error('no'))]);
  });
  await expect(handle(message)).rejects.toThrow('no');
  await expect(other).rejects.toThrow('has ended');
  expect(await count()).toBe(0);
});

it('runs no query of a handler after its commit', async () => {
  const { handled, count } = await newInbox();
  let late: Promise<unknown> = Promise.resolve();
  await handled.handler((one, transaction) => {
    late = transaction
      .query('select')
      .then(() => transaction.query('select'))
      .then(() => book(one, transaction))
      .catch(String);
  })(message);
  expect([await late, await count()]).toEqual([expect.stringContaining('has ended'), 0]);
});

it.each([{}, { subscription: 'plain' }])(
  'serves several subscriptions with the options %j',
  async (options) => {
    const { pool, broker } = await newScene();
    const { count } = await newInbox(pool);
    const { cluster } = broker;
    const handled = inbox(pool, options);
    for (const name of ['plain', 'typed', 'steps'])
      await cluster.admin.subscriptions.create({ topic: 'orders', name, steps: name === 'steps' });
    const orders = cluster.topic('orders', { schema: z.number() });
    const handleTyped = handled.handler<TypedMessage<number>>(book);
    void cluster.consumer({ topic: 'orders', subscription: 'plain' }).run(handled.handler(book));
    void orders.consumer({ subscription: 'typed' }).run(handleTyped);
    void orders.consumer({ subscription: 'steps', steps: true }).run(handleTyped);
    await cluster.producer().send('orders', to('a', '1'));
    await broker.drain();
    expect(await count()).toBe(3);
  },
);

it.each([new RejectMessage('no'), new Postpone('1s'), new Error('no')])(
  'rolls back if the handler returns %s, and handles the message again',
  async (error) => {
    const { handled, count } = await newInbox();
    const returning = handled.handler((...given: Parameters<typeof book>) =>
      book(...given).then(() => error),
    );
    await expect(returning(message)).rejects.toBe(error);
    expect(await count()).toBe(0);
    await handled.handler(book)(message);
    expect(await count()).toBe(1);
  },
);

it('postpones on a read-only session, and takes a new connection', async () => {
  const { pool, handled, count } = await newInbox(await newPool({ max: 1 }));
  await pool.query('set default_transaction_read_only = on');
  await expect(handled.handler(book)(message)).rejects.toThrow(Postpone);
  await handled.handler(book)(message);
  expect(await count()).toBe(1);
});

it('counts a failure if the handler has made its own transaction read-only', async () => {
  const { handled } = await newInbox();
  const handle = handled.handler((_, transaction) =>
    transaction.query('set transaction read only; delete from booked'),
  );
  await expect(handle(message)).rejects.toMatchObject({ code: '25006' });
});

it('counts a failure if transaction_timeout ends the session', async () => {
  const { handled } = await newInbox();
  // PostgreSQL 15 lacks that setting, so another fatal error gets its code.
  const handle = handled.handler((_, transaction) =>
    transaction
      .query('select pg_terminate_backend(pg_backend_pid())')
      .catch((error) => Promise.reject(Object.assign(error, { code: '25P04' }))),
  );
  await expect(handle(message)).rejects.toMatchObject({ code: '25P04' });
});

it('handles a dead letter that is sent back where it failed, and a new value everywhere', async () => {
  const { pool, broker, commit, relay, drained } = await newScene();
  const { handled } = await newInbox(pool);
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 'failed' });
  const seen = { plain: [] as string[], typed: [] as string[], steps: [] as string[] };
  const settings = { topic: 'orders', poisonPolicy: 'skip', deadLetterTopic: 'failed' } as const;
  for (const name of Object.keys(seen))
    await cluster.admin.subscriptions.create({ ...settings, name, steps: name === 'steps' });
  void cluster.consumer({ topic: 'orders', subscription: 'plain' }).run(
    handled.handler(({ value, sequence }) => {
      if (sequence === 1) throw new RejectMessage('not yet');
      seen.plain.push(`${value}`);
    }),
  );
  const noteIn = (values: string[]) =>
    handled.handler(({ value }: TypedMessage<number>) => void values.push(`${value}`));
  const orders = cluster.topic('orders', { schema: z.number() });
  void orders.consumer({ subscription: 'typed' }).run(noteIn(seen.typed));
  void orders.consumer({ subscription: 'steps', steps: true }).run(noteIn(seen.steps));
  await commit(to('a', '1'));
  relay();
  await drained();
  await broker.drain();
  for (const { group, value, headers } of await broker.messages('failed'))
    await cluster.producer().send('orders', [
      { group, value, headers },
      { group, value: '2', headers },
    ]);
  await broker.drain();
  expect(seen).toEqual({ plain: ['1', '2'], typed: ['1', '2'], steps: ['1', '2'] });
});
