/** The application's tables, and the projection that the workers build from its messages. */
import { type Cluster, Reader } from '@seriatim/client';
import type { Pool } from 'pg';

export const TOPIC = 'bookings';
export const SUBSCRIPTION = 'projection';

/** No constraint keeps the projection from applying an entry twice. That is the inbox's job. */
export const TABLES = `
  create table accounts (account text primary key, version int not null, cents bigint not null);
  create table bookings (account text not null, version int not null, entries int[] not null);
  create table projected_accounts (like accounts including all);
  create table projected_bookings (like bookings);`;

/**
 * Books the entries $2 to the account $1. An entry is an amount that occurs only once. The account
 * stays locked until the transaction ends, so its versions are the order of the commits.
 */
export const bookingStatement = (prefix: '' | 'projected_'): string => `
  with changed as (
    insert into ${prefix}accounts as old select $1, 1, sum(entry) from unnest($2::int[]) entry
    on conflict (account) do update set version = old.version + 1, cents = old.cents + excluded.cents
    returning account, version)
  insert into ${prefix}bookings select account, version, $2 from changed`;

/** The entries of each account, in order. */
export type Entries = Record<string, number[]>;

export interface Books {
  readonly source: Entries;
  readonly topic: Entries;
  readonly projection: Entries;
  /** Accounts whose projected balance differs from the source's. */
  readonly wrongBalances: readonly string[];
}

export async function readBooks(pool: Pool, cluster: Cluster): Promise<Books> {
  const topic: Entries = {};
  for await (const { group, value } of new Reader({ cluster }).read({ topic: TOPIC, untilEnd: true })) {
    topic[group] ??= [];
    topic[group].push(Number(`${value}`));
  }
  const { rows } = await pool.query<{ account: string }>(
    `select account from accounts full join projected_accounts using (account)
     where accounts.cents is distinct from projected_accounts.cents`,
  );
  return {
    source: await entriesIn(pool, 'bookings'),
    topic,
    projection: await entriesIn(pool, 'projected_bookings'),
    wrongBalances: rows.map(({ account }) => account),
  };
}

async function entriesIn(pool: Pool, table: string): Promise<Entries> {
  const { rows } = await pool.query<{ account: string; entries: number[] }>(
    `select account, array_agg(entry order by version, place) as entries
     from ${table}, unnest(entries) with ordinality as listed (entry, place) group by account`,
  );
  return Object.fromEntries(rows.map(({ account, entries }) => [account, entries]));
}
