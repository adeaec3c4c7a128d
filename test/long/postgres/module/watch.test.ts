/** What a node and `doctor` say of outboxes in a real PostgreSQL. */
import pg from 'pg';
import { type Outbox, outbox } from 'seriatim/postgres';
import { expect, it, onTestFinished } from 'vitest';
import { sampleBacklog } from '../../../../packages/postgres/src/relay/backlog-sample.ts';
import { identifyOutbox } from '../../../../packages/postgres/src/relay/outbox-identity.ts';
import { tableNames } from '../../../../packages/postgres/src/sql/table-names.ts';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { seriatim } from '../../../support/command.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { type Server, startPostgres } from '../../../support/servers.ts';

const WAIT_MILLISECONDS = 150_000;
const tablesOf = (table: string) => tableNames('app', table);

async function newDatabase(): Promise<{ server: Server; pool: pg.Pool }> {
  const server = await startPostgres();
  const pool = new pg.Pool({ connectionString: server.url, max: 20, options: '-c search_path=app' });
  onTestFinished(async () => {
    await server.stop();
    await pool.end();
  });
  await pool.query('create schema app');
  return { server, pool };
}

async function newOutbox(pool: pg.Pool, table: string): Promise<Outbox> {
  const events = outbox(pool, { schema: 'app', table });
  await events.ensure();
  return events;
}

/** Adds a message of an hour ago to each of so many groups. */
const addOld = (pool: pg.Pool, table: string, topic: string, groups: number) =>
  pool.query(
    `begin; set local session_replication_role = replica;
     insert into ${table} (topic, message_group, added_at, bytes, key, value, headers, producer_timestamp)
     select '${topic}', convert_to('g' || at, 'UTF8'), now() - interval '1 hour', 1, '', 'x', '[]', 0
     from generate_series(1, ${groups}) at; commit`,
  );

it('doctor and the metrics name each late outbox with its cause, and no other', {
  timeout: 300_000,
}, async () => {
  const [main, other, nodes] = await Promise.all([
    newDatabase(),
    newDatabase(),
    ProcessCluster.start({ nodes: 1 }),
  ]);
  onTestFinished(() => nodes.destroy());
  await nodes.admin.topics.create({ name: 'orders', partitions: 1 });
  const relay = (events: Outbox) => events.relay(nodes.cluster, { onError: () => {} });
  const series = async (value: string): Promise<string[]> => {
    const text = await (await nodes.http(nodes.node(1), '/metrics')).text();
    const pattern = `^seriatim_postgres_outbox_late\\{outbox="(?:postgres.app.)?(.*)",id=.*cause="(.*)"\\} ${value}$`;
    return [...text.matchAll(new RegExp(pattern, 'gm'))].map(([, name, cause]) => `${name} ${cause}`).sort();
  };
  const shows = (...late: string[]) =>
    until(`${late}`, WAIT_MILLISECONDS, async () => `${await series('1')}` === `${late}`);

  // The first look of a relay comes before its first send.
  const sound = await newOutbox(main.pool, 'events');
  await addOld(main.pool, 'events', 'orders', 10);
  const deployed = relay(sound);
  await shows('events slow');
  relay(await newOutbox(other.pool, 'events'));
  relay(await newOutbox(main.pool, 'locked'));
  relay(await newOutbox(main.pool, 'stopped'));
  const retired = relay(await newOutbox(main.pool, 'retired'));
  await until('five outboxes', WAIT_MILLISECONDS, async () => (await series('.')).length === 5 * 4);

  await Promise.all([deployed.close(), retired.close(), other.server.stop()]);
  const { rows } = await main.pool.query('select pid from pg_stat_activity');
  await main.server.crash(rows.map(({ pid }) => pid));
  await until('the database', WAIT_MILLISECONDS, () => sound.status().then(Boolean, () => false));
  relay(sound);
  relay(outbox(other.pool, { table: 'unreached' }));
  await addOld(main.pool, 'stopped', 'missing', 2);
  const locker = await main.pool.connect();
  await locker.query('begin; lock table locked').finally(() => onTestFinished(() => locker.release(true)));
  await shows(
    '\\"unreached\\" no-database',
    'events no-database',
    'locked no-database',
    'retired no-relay',
    'stopped stopped-group',
  );

  const { code, stdout } = await seriatim(nodes.endpoints, 'doctor');
  expect([code, stdout.match(/Runbook 35/g)?.length]).toEqual([1, 5]);
  expect(stdout).toMatch(/postgres.app.events \(\w+\) can't use its database \(ECONNREFUSED\)/);
  expect(stdout).toMatch(/stopped \(\w+\) can't send to group "g\d" of topic missing \(UNKNOWN_TOPIC\)/);
  expect(stdout).not.toContain('127.0.0.1');
  const id = /npx seriatim outbox forget (\w+)/.exec(stdout)?.[1] ?? '';
  const forget = async () => (await seriatim(nodes.endpoints, 'outbox', 'forget', id)).code;
  expect([await forget(), await forget()]).toEqual([0, 1]);
  await locker.query('commit');
  await nodes.admin.topics.create({ name: 'missing', partitions: 1 });
  await shows('\\"unreached\\" no-database', 'events no-database');
});

it('a report reads a few thousand rows of a large backlog', async () => {
  const { pool } = await newDatabase();
  await newOutbox(pool, 'events');
  await addOld(pool, 'events', 'orders', 100_000);
  await pool.query(`insert into events_groups (topic, message_group, failure)
    select topic, message_group, '{"code":"DISK_FULL","rows":[{"id":"m"}]}' from events`);
  const connection = await pool.connect();
  onTestFinished(() => connection.release(true));
  const count = 'select sum(seq_tup_read + idx_tup_fetch)::integer as read from pg_stat_xact_user_tables';
  const rowsRead = async (): Promise<number> => (await connection.query(count)).rows[0].read;
  for (const statistics of ['select', 'analyze']) {
    await connection.query(`begin; ${statistics}`);
    const before = await rowsRead();
    const backlog = await sampleBacklog(connection, tablesOf('events'), { topic: 'orders', hex: '6735' });
    expect((await rowsRead()) - before).toBeLessThan(5_000);
    expect(backlog.oldestMs).toBeGreaterThanOrEqual(3_600_000);
    expect(backlog.stops).toMatchObject([{ topic: 'orders', code: 'DISK_FULL', groups: 1_000 }]);
    await connection.query('commit');
  }
});

it("a plain role knows its outbox, also without the right to read the server's identifier", async () => {
  const { pool } = await newDatabase();
  await newOutbox(pool, 'events');
  const connection = await pool.connect();
  onTestFinished(() => connection.release(true));
  const identify = () => identifyOutbox(connection, tablesOf('events'));
  const identity = await identify();
  await connection.query('create role plain; grant usage on schema app to plain; set role plain');
  expect(await identify()).toEqual(identity);
  await pool.query('revoke execute on function pg_control_system() from public');
  expect(await identify()).toEqual({ name: identity.name, key: expect.stringMatching(/^\d+-\d+$/) });
});
