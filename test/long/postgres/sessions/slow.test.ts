import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { fakeMessage, Postpone } from 'seriatim';
import { inbox, outbox } from 'seriatim/postgres';
import { TestBroker } from 'seriatim/testing';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { startPostgres } from '../../../support/servers.ts';
import { openPool } from '../open-pool.ts';
import { book, commit, eventually, newRelay, newSite, useServer } from './site.ts';

useServer();

const IS_LOCKED = "wait_event_type = 'Lock'";

it.each(['the user', 'a role that a hook sets'])(
  'ends only the statement of an aborted handler of %s',
  async (who) => {
    const { pool, user, handle, lock, sessions, count } = await newSite({ maxUses: 1 });
    if (who !== 'the user')
      pool.on('connect', (connection) => void connection.query(`set role ${user}_group`));
    const unlock = await lock('booked');
    const lease = new AbortController();
    const aborted = handle(book, lease.signal).catch(() => 'rejected');
    const other = handle(book);
    await eventually(async () => (await sessions(IS_LOCKED)) === 2);
    lease.abort();
    expect(await aborted).toBe('rejected');
    await eventually(async () => (await sessions()) === 1);
    await unlock();
    await other;
    expect(await count('booked')).toBe(1);
  },
);

it("keeps an aborted handler's place while the server refuses a second connection", async () => {
  const { admin, pool, user, handle, lock, sessions, count } = await newSite({ max: 1 });
  await admin.query(`alter role ${user} connection limit 1`);
  const unlock = await lock('booked');
  const warnings: string[] = [];
  const note = ({ message }: Error) => warnings.push(message);
  process.on('warning', note);
  onTestFinished(() => void process.off('warning', note));
  const lease = new AbortController();
  const aborted = handle(book, lease.signal).catch(() => 'rejected');
  await eventually(async () => (await sessions(IS_LOCKED)) === 1);
  lease.abort();
  await eventually(() => warnings.some((text) => text.includes('too many connections')));
  expect([pool.totalCount, await sessions(IS_LOCKED)]).toEqual([1, 1]);
  await unlock();
  await eventually(async () => (await sessions()) === 0);
  expect([await aborted, await count('booked')]).toEqual(['rejected', 0]);
});

it.each<[pg.PoolConfig, string]>([
  [{ statement_timeout: 2_000 }, 'statement timeout'],
  [{ lock_timeout: 2_000 }, 'lock timeout'],
  [{ query_timeout: 2_000 }, 'Query read timeout'],
])('counts a failure after %j, and leaves no statement behind', async (config, text) => {
  const { handle, lock, sessions } = await newSite(config);
  await lock('booked');
  const error = await handle(book).catch((thrown) => thrown);
  expect(error).not.toBeInstanceOf(Postpone);
  expect([String(error), await sessions(IS_LOCKED)]).toEqual([expect.stringContaining(text), 0]);
});

it('ends the statement that a failed handler leaves behind', async () => {
  const { handle, lock, sessions } = await newSite();
  await lock('booked');
  const failing = handle(async (transaction) => {
    book(transaction).catch(() => {});
    await eventually(async () => (await sessions(IS_LOCKED)) === 1);
    throw new Error('no');
  });
  await expect(failing).rejects.toThrow(/^no$/);
  expect(await sessions(IS_LOCKED)).toBe(0);
});

it('postpones if query_timeout ends the wait for a synchronous standby', async () => {
  const server = await startPostgres({ fsync: 'off', synchronous_standby_names: 'absent' });
  onTestFinished(() => server.stop());
  const pool = openPool({
    connectionString: server.url,
    query_timeout: 2_000,
    options: '-c synchronous_commit=local',
  });
  onTestFinished(() => pool.end());
  const handled = inbox(pool, { subscription: 'billing' });
  await handled.ensure();
  await expect(handled.handler(() => {})(fakeMessage({ group: 'a', value: '' }))).rejects.toThrow(Postpone);
});

it('does not count the wait for a connection against handlerTimeout', async () => {
  const { pool, handled, count } = await newSite({ max: 1 });
  const nodes = await ProcessCluster.start({ nodes: 1 });
  onTestFinished(() => nodes.destroy());
  const { cluster } = nodes;
  await cluster.admin.topics.create({ name: 'orders', partitions: 1 });
  await cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing' });
  await cluster.producer().send('orders', { group: 'a', value: '' });
  const taken = await pool.connect();
  const consumer = cluster.consumer({ topic: 'orders', subscription: 'billing' });
  onTestFinished(() => consumer.close());
  const attempts: number[] = [];
  const handler = handled.handler(({ attempt }, transaction) => attempts.push(attempt) && book(transaction));
  void consumer.run(handler, { handlerTimeout: '3s', handlerWarning: '4s' });
  await new Promise((resolve) => consumer.events.on('slow', resolve).on('failed', resolve));
  taken.release();
  await eventually(async () => (await count('booked')) === 1);
  expect(attempts).toEqual([1]);
});

it('relays two outboxes over one more connection while handlers fill the pool', async () => {
  const site = await newSite({ max: 2 });
  const relays = [await newRelay(site), await newRelay(site, 'second')];
  const unlock = await site.lock('booked');
  const handlers = [1, 2, 3].map(() => site.handle(book));
  await eventually(async () => (await site.sessions(IS_LOCKED)) === 2);
  for (const { send } of relays) await send('1');
  await eventually(async () => (await site.sessions()) === 3);
  await unlock();
  await Promise.all([...handlers, ...relays.map(({ relay }) => relay.close())]);
  await site.pool.end();
  await eventually(async () => (await site.sessions()) === 0);
  expect(relays.flatMap(({ errors }) => errors)).toEqual([]);
});

it('relays beside a locked outbox, whose relay ends its statement when it closes', async () => {
  const site = await newSite();
  const locked = await newRelay(site);
  await site.lock('seriatim_outbox_relay');
  await eventually(async () => (await site.sessions(IS_LOCKED)) === 1);
  const free = await newRelay(site, 'second');
  await free.send('1');
  await locked.relay.close();
  await eventually(async () => (await site.sessions(IS_LOCKED)) === 0);
  await free.send('2');
  expect([await free.values(), free.errors]).toEqual([['1', '2'], []]);
});

it("gives the relay's connection the password and the hooks of a subclass of Pool", async () => {
  const server = await startPostgres();
  onTestFinished(() => server.stop());
  const admin = openPool({ connectionString: server.url });
  onTestFinished(() => admin.end());
  await admin.query("create role shop login password 'secret'; create schema hooked authorization shop");
  const rules = 'host all shop 127.0.0.1/32 scram-sha-256\nhost all postgres 127.0.0.1/32 trust\n';
  writeFileSync(join(server.directory, 'data', 'pg_hba.conf'), rules);
  await admin.query('select pg_reload_conf()');
  const settings = {
    host: '127.0.0.1',
    port: Number(new URL(server.url).port),
    user: 'shop',
    database: 'postgres',
  };
  const isRefused = async () => {
    const probe = openPool({ ...settings, password: 'wrong' });
    return probe
      .query('select')
      .then(
        () => false,
        () => true,
      )
      .finally(() => probe.end());
  };
  await eventually(isRefused);
  class ShopPool extends pg.Pool {
    constructor(password: string) {
      super({ ...settings, password: async () => password });
      this.on('connect', (connection) => void connection.query('set search_path = hooked'));
    }
  }
  const pool = new ShopPool('secret');
  onTestFinished(() => pool.end());
  const events = outbox(pool);
  await pool.query(events.sql);
  await commit(pool, outbox(pool), [{ group: 'a', value: '1' }]);
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  await broker.cluster.admin.topics.create({ name: 'orders' });
  const errors: Error[] = [];
  const relay = events.relay(broker.cluster, { onError: (error) => errors.push(error) });
  onTestFinished(() => relay.close());
  await eventually(async () => errors.length > 0 || (await broker.messages('orders')).length > 0);
  expect(errors).toEqual([]);
});

it('watches on if the pool ends while a handler waits for a place', async () => {
  const { pool, handle, lock, sessions } = await newSite({ max: 1 });
  await lock('booked');
  const lease = new AbortController();
  const aborted = [1, 2].map(() => handle(book, lease.signal).catch(() => 'rejected'));
  await eventually(async () => (await sessions(IS_LOCKED)) === 1);
  const ended = pool.end();
  lease.abort();
  await ended;
  expect([await Promise.all(aborted), await sessions(IS_LOCKED)]).toEqual([['rejected', 'rejected'], 0]);
});
