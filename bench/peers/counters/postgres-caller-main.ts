/** Keeps the counters and their replies in tables: `postgres-caller-main PORT`. */
import pg from 'pg';
import { serveMethods } from '../clients/remote-methods.ts';
import { poll } from '../processes.ts';
import { CounterLoads, MANY_KEYS } from './counter-loads.ts';

const CONNECTIONS = 32;
const STANDBYS = 2;
const SCHEMA = `
  create table counters (key text primary key, total integer not null);
  create table replies (key text, id text, total integer not null, primary key (key, id));
  insert into counters select 'g' || n, 0 from generate_series(0, ${MANY_KEYS.keys - 1}) n;
  create function add_one(text, text, out reply integer) language plpgsql as $$ begin
    select total into reply from replies where key = $1 and id = $2;
    if not found then
      insert into counters values ($1, 1)
        on conflict (key) do update set total = counters.total + 1 returning total into reply;
      insert into replies values ($1, $2, reply);
    end if;
  end $$`;
const READ = `select total, (select total from replies where key = $1 and id = $2) as reply
  from counters where key = $1 for update`;
const WRITE = `with reply as (insert into replies values ($1, $2, $3))
  insert into counters values ($1, $3) on conflict (key) do update set total = $3`;

const pool = new pg.Pool({
  host: '127.0.0.1',
  port: Number(process.argv[2]),
  user: 'postgres',
  database: 'postgres',
  max: CONNECTIONS,
  idleTimeoutMillis: 0,
});
await poll('The start of the standbys', 100, async () => {
  const { rowCount } = await pool.query("select from pg_stat_replication where sync_state = 'quorum'");
  return rowCount === STANDBYS;
});
await pool.query(SCHEMA);
await serveMethods(new CounterLoads({ transaction, procedure }));

/** The application has the logic, as with a step. That takes four round trips. */
async function transaction(key: string, id: string): Promise<number> {
  const connection = await pool.connect();
  await connection.query('begin');
  const [row] = (await connection.query({ name: 'read', text: READ, values: [key, id] })).rows;
  const total: number = row?.reply ?? (row?.total ?? 0) + 1;
  if (!row?.reply) await connection.query({ name: 'write', text: WRITE, values: [key, id, total] });
  await connection.query('commit');
  connection.release();
  return total;
}

/** The database has the logic. That takes one round trip. */
async function procedure(key: string, id: string): Promise<number> {
  const { rows } = await pool.query({ name: 'add', text: 'select add_one($1, $2)', values: [key, id] });
  return rows[0].add_one;
}
