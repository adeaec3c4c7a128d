/**
 * The handler `debit` without steps. Each choice favours its speed:
 * - A transaction is one prepared statement, so it takes one round trip.
 * - Many connections share each flush.
 * - Postgres keeps one copy, while the broker keeps three.
 * - The relay would send a batch twice after a crash.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@seriatim/client';
import pg from 'pg';
import { ACCOUNTS, type Entry, nameOf, SMALL_STATE_BYTES, SUBSCRIPTION } from './account.ts';

const RELAY_ROWS_MAX = 5_000;
const RELAY_PAUSE_MILLISECONDS = 50;

export const POSTGRES_SETTINGS = {
  fsync: 'on',
  synchronous_commit: 'on',
  shared_buffers: '1GB',
  max_wal_size: '8GB',
  checkpoint_timeout: '30min',
  max_connections: '300',
  autovacuum_naptime: '5s',
  jit: 'off',
  // The outbox is often empty when Postgres collects its statistics.
  enable_seqscan: 'off',
};

const TABLES = `
  create table accounts (
    name text primary key, sequence bigint default 0, cents bigint default 0,
    rest text default repeat('x', ${SMALL_STATE_BYTES - 16})
  ) with (fillfactor = 50);
  create table outbox (id bigserial primary key, target text, value text)`;
const DEBIT = `
  with changed as (
    update accounts set sequence = $2, cents = cents - $3 where name = $1 and sequence = $2::bigint - 1 returning 1
  ) insert into outbox (target, value) select $4, $5 from changed`;

export async function runPostgresLedger(cluster: Cluster, topic: string): Promise<void> {
  const { DATABASE_URL, CONNECTIONS } = process.env;
  const concurrency = Number(CONNECTIONS);
  const pool = new pg.Pool({ connectionString: DATABASE_URL, max: concurrency + 1, idleTimeoutMillis: 0 });
  await pool.query(TABLES);
  const names = Array.from({ length: ACCOUNTS }, (_, number) => nameOf(number));
  await pool.query('insert into accounts (name) select unnest($1::text[])', [names]);
  await Promise.all([
    relay(cluster, pool, `${topic}-credits`),
    cluster.consumer({ topic, subscription: SUBSCRIPTION }).run(
      async ({ group, sequence, value }) => {
        const text = `${value}`;
        const { other, cents }: Entry = JSON.parse(text);
        await pool.query({ name: 'debit', text: DEBIT, values: [group, sequence, cents, other, text] });
      },
      { concurrency },
    ),
  ]);
}

async function relay(cluster: Cluster, pool: pg.Pool, topic: string): Promise<void> {
  const producer = cluster.producer();
  for (;;) {
    const { rows } = await pool.query<{ id: string; target: string; value: string }>(
      `select * from outbox order by id limit ${RELAY_ROWS_MAX}`,
    );
    if (rows.length > 0) {
      await producer.send(
        topic,
        rows.map(({ target, value }) => ({ group: target, value })),
      );
      await pool.query('delete from outbox where id = any($1)', [rows.map(({ id }) => id)]);
    }
    if (rows.length < RELAY_ROWS_MAX) await sleep(RELAY_PAUSE_MILLISECONDS);
  }
}
