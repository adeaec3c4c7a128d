import pg from 'pg';
import { inbox, outbox } from 'seriatim/postgres';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { type Server, startPostgres } from '../../../support/servers.ts';
import { openPool } from '../open-pool.ts';
import { Address } from './address.ts';
import { commit, eventually } from './site.ts';

/** A default pool, one session for questions, and one for the relay. */
const SESSIONS_MAX = 12;
const GROUPS = 100;

function adminOf(server: Server): pg.Pool {
  const admin = openPool({ connectionString: server.url, options: '-c search_path=shop' });
  onTestFinished(async () => {
    await server.stop();
    await admin.end();
  });
  return admin;
}

it('stays within its sessions through a locked table, a vanished host and a fail-over', async () => {
  const primary = await startPostgres();
  let admin = adminOf(primary);
  const standby = await startPostgres(undefined, primary);
  const standbyAdmin = adminOf(standby);
  await admin.query('create role shop login; create schema shop authorization shop');
  await admin.query("alter system set synchronous_standby_names = '*'");
  await admin.query('select pg_reload_conf()');
  const count = async (rows: string) => (await admin.query(`select from ${rows}`)).rowCount ?? 0;
  await eventually(async () => (await count("pg_stat_replication where sync_state = 'sync'")) === 1);

  const nodes = await ProcessCluster.start({ nodes: 1 });
  onTestFinished(() => nodes.destroy());
  const { cluster } = nodes;
  await cluster.admin.topics.create({ name: 'orders' });
  await cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing', retryFor: '1h' });
  const address = await Address.of(primary.url);
  const pool = new pg.Pool({ connectionString: `postgres://shop@127.0.0.1:${address.port}/postgres` });
  onTestFinished(() => pool.end());
  const [events, handled] = [outbox(pool), inbox(pool)];
  await events.ensure();
  await handled.ensure();
  await pool.query('create table invoices (value text)');
  const relay = events.relay(cluster, { onError: () => {} });
  onTestFinished(() => relay.close());
  const consumer = cluster.consumer({ topic: 'orders', subscription: 'billing' });
  onTestFinished(() => consumer.close());
  let failures = 0;
  consumer.events.on('failed', () => failures++);
  const bill = handled.handler(({ value }, transaction) =>
    transaction.query('insert into invoices select $1 from pg_sleep(0.05)', [`${value}`]),
  );
  void consumer.run(bill, { handlerTimeout: '2s' });

  let added = 0;
  const add = (length: number) =>
    commit(
      admin,
      outbox(admin),
      Array.from({ length }, () => ({ group: `${added % GROUPS}`, value: `${added++}` })),
    );
  let peak = 0;
  const watching = (check: () => boolean | Promise<boolean>) =>
    eventually(async () => {
      peak = Math.max(peak, await count("pg_stat_activity where usename = 'shop'"));
      return check();
    });
  const peaks: number[] = [];
  /** Waits until the relay has sent a new message, and all are booked. */
  const goesOn = async (fault: string) => {
    const [began, booked] = [performance.now(), await count('invoices')];
    await add(1);
    await watching(async () => (await count('invoices')) > booked && (await count('seriatim_outbox')) === 0);
    const milliseconds = Math.round(performance.now() - began);
    await watching(async () => (await count('invoices')) >= added);
    console.log(`${fault}: at most ${peak} sessions, and it went on after ${milliseconds} ms`);
    peaks.push(peak);
    peak = 0;
  };
  const vanishAtWork = async () => {
    await add(5 * GROUPS);
    await watching(async () => (await count('invoices')) >= added - 4.5 * GROUPS);
    address.vanish();
    address.target = null;
  };

  const migration = await admin.connect();
  await migration.query('begin; lock table invoices');
  await add(GROUPS);
  await watching(() => failures >= 4 * SESSIONS_MAX);
  await migration.query('rollback');
  migration.release();
  await goesOn('a locked table');

  await vanishAtWork();
  await watching(() => address.unanswered > 0);
  address.target = primary.url;
  await goesOn('a vanished host');

  await vanishAtWork();
  await primary.stop();
  admin = standbyAdmin;
  address.target = standby.url;
  await admin.query('select pg_promote()');
  await goesOn('a fail-over');

  const { rows } = await admin.query('select value::integer from invoices order by 1');
  expect(rows.map(({ value }) => value)).toEqual(Array.from({ length: added }, (_, index) => index));
  expect(Math.min(...peaks)).toBeGreaterThanOrEqual(10);
  expect(Math.max(...peaks)).toBeLessThanOrEqual(SESSIONS_MAX);
});
