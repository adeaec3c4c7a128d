/** One PostgreSQL server for a file. Each test has a user without special rights, and an address. */
import pg from 'pg';
import { fakeMessage } from 'seriatim';
import { type InboxOptions, inbox, type Outbox, outbox } from 'seriatim/postgres';
import { TestBroker } from 'seriatim/testing';
import { afterAll, beforeAll, onTestFinished } from 'vitest';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { type Server, startPostgres } from '../../../support/servers.ts';
import { openPool } from '../open-pool.ts';
import { Address } from './address.ts';

export type Transaction = Pick<pg.Pool, 'query'>;

let server: Server;
let users = 0;

export function useServer(): void {
  beforeAll(async () => {
    server = await startPostgres();
  });
  afterAll(() => server.stop());
}

export const eventually = (check: () => boolean | Promise<boolean>): Promise<void> =>
  until(String(check), 90_000, check);

export const book = (transaction: Transaction) => transaction.query('insert into booked default values');

export async function newSite(config: pg.PoolConfig = {}, options: InboxOptions = {}) {
  const user = `user_${++users}`;
  const admin = openPool({ connectionString: server.url, options: `-c search_path=${user}` });
  onTestFinished(() => admin.end());
  await admin.query(`create role ${user}_group; create role ${user} login in role ${user}_group;
    create schema ${user} authorization ${user}_group; alter role ${user} set search_path = ${user};
    alter default privileges for role ${user} grant all on tables to ${user}_group`);
  const address = await Address.of(server.url);
  const settings = { host: '127.0.0.1', port: address.port, user, database: 'postgres' };
  const pool = new pg.Pool({ ...settings, ...config });
  onTestFinished(async () => {
    if (!pool.ending) await pool.end();
  });
  const handled = inbox(pool, { subscription: 'billing', ...options });
  await handled.ensure();
  await pool.query('create table booked (cents integer)');
  let messages = 0;
  const count = async (rows: string): Promise<number> =>
    (await admin.query(`select from ${rows}`)).rowCount ?? 0;
  return {
    url: server.url,
    user,
    admin,
    address,
    settings,
    pool,
    handled,
    count,
    sessions: (condition = 'true') => count(`pg_stat_activity where usename = '${user}' and ${condition}`),
    /** Handles a new message. */
    handle(work: (transaction: Transaction) => unknown, signal = new AbortController().signal) {
      const { messageId, topic, group, headers } = fakeMessage({ group: `${++messages}`, value: '' });
      const message = { messageId, topic, group, headers, signal };
      return handled.handler<typeof message>((_, transaction) => work(transaction))(message);
    },
    /** Gives a function that unlocks the table. */
    async lock(table: string) {
      const holder = new pg.Client({ connectionString: server.url });
      await holder.connect();
      onTestFinished(() => holder.end());
      await holder.query(`begin; lock table ${user}.${table}`);
      return () => holder.query('rollback');
    },
  };
}

/** An outbox on `database`, with a running relay and a test broker. */
export async function newRelay(
  { admin, pool, user }: Awaited<ReturnType<typeof newSite>>,
  table = 'seriatim_outbox',
  database: Parameters<typeof outbox>[0] = pool,
) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  await broker.cluster.admin.topics.create({ name: 'orders' });
  await outbox(pool, { table }).ensure();
  const errors: Error[] = [];
  const relay = outbox(database, { table }).relay(broker.cluster, { onError: (error) => errors.push(error) });
  onTestFinished(() => relay.close());
  const events = outbox(admin, { schema: user, table });
  return {
    relay,
    errors,
    /** Commits a message, and waits until it is sent. */
    async send(value: string) {
      await commit(admin, events, [{ group: 'a', value }]);
      await eventually(async () => (await events.status()).waiting === 0);
    },
    values: async () => (await broker.messages('orders')).map(({ value }) => `${value}`),
  };
}

export async function commit(pool: pg.Pool, events: Outbox, messages: { group: string; value: string }[]) {
  const connection = await pool.connect();
  try {
    await connection.query('begin');
    await events.add(connection, 'orders', messages);
    await connection.query('commit');
  } finally {
    connection.release();
  }
}
