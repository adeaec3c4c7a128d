import { inbox, outbox } from 'seriatim/postgres';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { begin, eventually, newPool, newScene, to, usePostgres } from './scene.ts';

usePostgres();

it('sends only what commits, in the order of the commits, and no transaction waits for another', async () => {
  const { pool, events, relay, drained, values, errors } = await newScene();
  const start = () => begin(pool, 'begin isolation level serializable');
  const [late, early, failed] = await Promise.all([start(), start(), start()]);
  await events.add(late, 'orders', to('a', 'late 1', 'late 2'));
  await events.add(early, 'orders', { group: 'b', value: 'early' });
  await events.add(failed, 'orders', to('a', 'rolled back'));
  await events.add(late, 'orders', to('b', 'late'));
  await events.add(early, 'orders', to('a', 'early'));
  await early.query('savepoint s');
  await events.add(early, 'orders', to('a', 'undone'));
  await early.query('rollback to s; commit');
  await failed.query('rollback');
  await late.query('commit');
  expect(await events.status()).toMatchObject({ waiting: 5, relayRunning: false });
  relay();
  await drained();
  expect(await values()).toEqual(['early', 'late 1', 'late 2', 'early', 'late']);
  expect(await events.status()).toEqual({
    waiting: 0,
    oldestMilliseconds: 0,
    relayRunning: true,
    stoppedGroups: 0,
    stopped: [],
  });
  expect((await pool.query('select from seriatim_outbox_groups')).rowCount).toBe(0);
  expect(errors).toEqual([]);
});

it('sends more groups, rows and bytes than fit into a page', async () => {
  const { commit, relay, drained, values } = await newScene();
  const numbers = Array.from({ length: 2_500 }, (_, index) => `${index}`);
  const large = [...'abcdef'].map((letter) => letter.repeat(1_000_000));
  await commit([
    ...numbers.flatMap((number) => to(number, number)),
    ...to('hot', ...numbers),
    ...to('large', ...large),
  ]);
  relay();
  await drained();
  expect(await values('hot')).toEqual(numbers);
  expect(await values('large')).toEqual(large);
  expect((await values()).length).toBe(5_006);
});

it('writes nothing outside a transaction', async () => {
  const { pool, events } = await newScene();
  const refusal = { code: 'INVALID_ARGUMENT', details: { field: 'transaction' } };
  await expect(events.add(pool, 'orders', to('a', 'pool'))).rejects.toMatchObject(refusal);
  const connection = await begin(pool);
  const notAwaited = events.add(connection, 'orders', to('a', 'overtaken'));
  await Promise.all([connection.query('rollback'), expect(notAwaited).rejects.toMatchObject(refusal)]);
  expect((await events.status()).waiting).toBe(0);
});

it('refuses bad messages, and leaves the transaction usable', async () => {
  const { pool, events } = await newScene();
  const connection = await begin(pool);
  const good = { group: 'a', value: 'v' };
  for (const [code, change] of [
    ['INVALID_GROUP', { group: '' }],
    ['INVALID_GROUP', { group: '\ud800' }],
    ['INVALID_ARGUMENT', { value: {} }],
    ['INVALID_ARGUMENT', { timers: { remind: null } }],
    ['INVALID_ARGUMENT', { id: '1' }],
    ['INVALID_MESSAGE', { headers: Array(64).fill({ name: 'n', value: '' }) }],
    ['MESSAGE_TOO_LARGE', { value: Buffer.alloc(2 ** 20 - 40) }],
  ] as const)
    await expect(
      events.add(connection, 'orders', [good, { ...good, ...change } as never]),
    ).rejects.toMatchObject({ code });
  await expect(events.add(connection, 'a b', good)).rejects.toMatchObject({ code: 'INVALID_TOPIC_NAME' });
  const asSend = Reflect.apply(events.add, events, [connection, 'orders', good, { id: '1' }]);
  await expect(asSend).rejects.toThrow('unique key');
  await events.add(connection, 'orders', good);
  await connection.query('commit');
  expect((await events.status()).waiting).toBe(1);
  for (const table of ['', 'a\0', 'é'.repeat(29)]) expect(() => outbox(pool, { table })).toThrow('table');
});

it('keeps the text of JSON as it is, and refuses text that UTF-8 would change', async () => {
  const { pool, events, commit, relay, drained, values } = await newScene();
  const json = '{"account":1234567890123456789,"rate":0.123456789012345678900,"__proto__":{"a":"\\ud83d"}}';
  await commit(to('a', json));
  await commit(to('a', json, json));
  const connection = await begin(pool);
  for (const [field, change] of [
    ['value', { value: 'a\ud83d' }],
    ['key', { key: '\ud83d' }],
    ['headers', { headers: [{ name: 'n', value: '\ud83d' }] }],
  ] as const)
    await expect(events.add(connection, 'orders', { group: 'a', value: 'v', ...change })).rejects.toThrow(
      new RegExp(`${field}.*Unicode`),
    );
  await connection.query('commit');
  relay();
  await drained();
  expect(await values()).toEqual([json, json, json]);
});

it('keeps any name and any bytes, with any type parsers and an adapter that gives rows', async () => {
  const getTypeParser = (oid: number) => (oid === 25 ? Buffer.from : () => 'parsed');
  const { pool, broker, commit, relay, drained } = await newScene({ types: { getTypeParser } as never });
  await pool.query('create schema "Odd.schema"');
  const adapter = { query: async (text: string, values: string[]) => (await pool.query(text, values)).rows };
  const box = outbox(adapter, { schema: 'Odd.schema', table: `"'\\ $$ $text$ $1 %s;--` });
  await box.ensure();
  const bytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
  const header = { name: "\0'é", value: bytes };
  const message = { group: "\0'\\😀", key: bytes, value: bytes, producerTimestamp: 1_800_000_000_123 };
  await commit([{ ...message, headers: [header, header] }], 'orders', box);
  relay(box);
  await drained(0, box);
  expect(await broker.messages('orders')).toMatchObject([
    { ...message, headers: [header, header, { name: 'seriatim-outbox-id' }] },
  ]);
});

it("creates its tables from many connections at once, and refuses somebody else's table", async () => {
  const pool = await newPool();
  const eight = Array.from({ length: 8 });
  await Promise.all(eight.map(() => pool.query('select')));
  await Promise.all(eight.map(() => outbox(pool).ensure()));
  await Promise.all(eight.map(() => inbox(pool, { subscription: 'billing' }).ensure()));
  await pool.query('create table mine (id integer); create table other_groups ()');
  await expect(outbox(pool, { table: 'mine' }).ensure()).rejects.toThrow('does not exist');
  await expect(outbox(pool, { table: 'other' }).ensure()).rejects.toThrow('already exists');
});

it('needs only rights on rows after a migration', async () => {
  const { pool, relay, values } = await newScene();
  await pool.query(outbox(pool, { schema: 'public' }).sql);
  await pool.query(
    'create role app; grant select, insert, update, delete on all tables in schema public to app',
  );
  const connection = await begin(pool, 'set role app; begin');
  const box = outbox(connection, { schema: 'public' });
  await box.ensure();
  await box.add(connection, 'orders', to('a', '1'));
  await connection.query('commit');
  relay(box);
  await eventually(async () => (await values()).length > 0);
  expect(await values()).toEqual(['1']);
});

it('gives a schema the same 64-bit number as a typed send does', async () => {
  const { broker, commit, relay, drained, values } = await newScene();
  const orders = broker.cluster.topic('orders', { schema: z.object({ account: z.coerce.bigint() }) });
  const [value, json] = [{ account: 1234567890123456789n }, '{"account":1234567890123456789}'];
  await orders.producer().send({ group: 'a', value });
  await commit(to('a', json));
  relay();
  await drained();
  expect(await values()).toEqual([json, json]);
  const read = [];
  for await (const message of orders.read({ untilEnd: true })) read.push(message.value);
  expect(read).toEqual([value, value]);
});

it("runs an entity's method from its envelope", async () => {
  const { broker, commit, relay, drained } = await newScene();
  const wallets = broker.cluster.entity('wallets', {
    state: z.int().default(0),
    methods: { deposit: { input: z.int() } },
  });
  await wallets.serve({
    deposit(self, cents) {
      self.state += cents;
    },
  });
  await commit(to('ann', JSON.stringify({ send: 'deposit', input: 500 })), 'wallets');
  relay();
  await drained();
  await broker.drain();
  expect(await wallets.state('ann')).toBe(500);
});

it('does not confuse a table with a part of its statements', async () => {
  const box = outbox(await newPool(), { table: 'resumed' });
  await box.ensure();
  expect(await box.skip('absent')).toBe(false);
});

it('adds to its own table under another search_path', async () => {
  const { pool, events } = await newScene();
  const connection = await begin(pool, 'begin; create schema tenant; set local search_path = tenant');
  await connection.query(events.sql);
  await events.add(connection, 'orders', to('a', '1'));
  await connection.query('commit');
  expect((await events.status()).waiting).toBe(1);
});

it.each(['outbox', 'inbox'] as const)(
  'survives the end of idle and busy connections with an %s',
  async (kind) => {
    const pool = await newPool({ application_name: kind });
    if (kind === 'outbox') outbox(pool);
    else inbox(pool);
    const [busy, other, idle] = await Promise.all([begin(pool), begin(pool), pool.connect()]);
    idle.release();
    const ends = [busy, idle].map((one) => new Promise((resolve) => one.once('end', () => resolve(null))));
    await other.query(
      'select pg_terminate_backend(pid) from pg_stat_activity where application_name = $1 and pid <> pg_backend_pid()',
      [kind],
    );
    await Promise.all(ends);
    await expect(busy.query('commit')).rejects.toThrow('not queryable');
    expect((await pool.query('select')).rowCount).toBe(1);
  },
);

it('does not guess its table under another search_path without ensure', async () => {
  const { pool, events, commit } = await newScene();
  const migrated = outbox(pool);
  const connection = await begin(pool, 'begin; create schema guessed; set local search_path = guessed');
  await connection.query(migrated.sql);
  await expect(migrated.add(connection, 'orders', to('a', 'stranded'))).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    details: { field: 'schema' },
  });
  await commit(to('a', '1'), 'orders', migrated);
  await migrated.add(connection, 'orders', to('a', '2'));
  await connection.query('commit');
  expect((await events.status()).waiting).toBe(2);
});

it('finds the only table of its name under any search_path', async () => {
  const pool = await newPool();
  const box = outbox(pool, { table: 'only' });
  const connection = await begin(pool, 'begin; create schema single; set local search_path = single');
  await connection.query(box.sql);
  await box.add(connection, 'orders', to('a', '1'));
  await connection.query('commit');
  expect((await box.status()).waiting).toBe(1);
});

it.each(['known', 'unknown'])('adds nothing to the next transaction if its table is %s', async (table) => {
  const { pool, events } = await newScene();
  const connection = await begin(pool);
  const notAwaited = (table === 'known' ? events : outbox(pool)).add(connection, 'orders', to('a', 'undone'));
  await Promise.all([connection.query('rollback; begin'), expect(notAwaited).rejects.toThrow('not open')]);
  await connection.query('commit');
  expect((await events.status()).waiting).toBe(0);
});

it('keeps the order of calls that begin a transaction together', async () => {
  const { pool, events, relay, drained, values } = await newScene();
  const connection = await begin(pool);
  await Promise.all(to('a', '1', '2', '3').map((message) => events.add(connection, 'orders', message)));
  await connection.query('commit');
  relay();
  await drained();
  expect(await values()).toEqual(['1', '2', '3']);
});

it('keeps the order of two calls if the first write of the transaction is between them', async () => {
  const { pool, events, relay, drained, values } = await newScene();
  const connection = await begin(pool);
  await Promise.all([
    events.add(connection, 'orders', to('a', '1')),
    connection.query('select pg_current_xact_id()'),
    events.add(connection, 'orders', to('a', '2')),
  ]);
  await connection.query('commit');
  relay();
  await drained();
  expect(await values()).toEqual(['1', '2']);
});
