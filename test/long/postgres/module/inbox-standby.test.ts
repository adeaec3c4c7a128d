import { fakeMessage } from 'seriatim';
import { type Inbox, inbox } from 'seriatim/postgres';
import { expect, it } from 'vitest';
import { begin, eventually, newPool, usePostgres } from './scene.ts';

usePostgres();

type Pool = Awaited<ReturnType<typeof newPool>>;
const messages = ['a', 'b'].map((group) => fakeMessage({ group, value: '1' }));
const [message] = messages as [(typeof messages)[number]];

async function addAndCommit(pool: Pool, add: (connection: Pick<Pool, 'query'>) => unknown): Promise<void> {
  const connection = await begin(pool);
  await add(connection);
  await connection.query('commit');
}

async function requireStandby(pool: Pool, names: string): Promise<void> {
  await pool.query(`alter system set synchronous_standby_names = '${names}'`);
  await pool.query('select pg_reload_conf()');
}

it.each<[string, (handled: Inbox, pool: Pool) => Promise<unknown>]>([
  ['handler', (handled) => handled.handler(() => expect.unreachable())(message)],
  ['a batch', (handled) => handled.handler<typeof messages>(() => expect.unreachable())(messages)],
  ['add', (handled, pool) => addAndCommit(pool, (connection) => handled.add(connection, message))],
  [
    'add with a batch',
    (handled, pool) => addAndCommit(pool, (connection) => handled.add(connection, messages)),
  ],
])('waits for a synchronous standby with a repeat through %s', async (_, repeat) => {
  const pool = await newPool({ options: '-c synchronous_commit=local' });
  const handled = inbox(pool, { subscription: 'billing' });
  await handled.ensure();
  await handled.handler<typeof messages>(() => {})(messages);
  const waiting = async () =>
    (await pool.query("select from pg_stat_activity where wait_event = 'SyncRep'")).rowCount;

  await requireStandby(pool, 'absent');
  // A write that waits proves that the setting is in force.
  let probes: Promise<unknown> = Promise.resolve();
  let isProbing = false;
  await eventually(async () => {
    if (!isProbing) {
      isProbing = true;
      probes = pool
        .query("set local synchronous_commit = on; select pg_logical_emit_message(true, 'probe', '')")
        .finally(() => (isProbing = false));
    }
    return (await waiting()) === 1;
  });
  let hasEnded = false;
  const repeated = repeat(handled, pool).finally(() => (hasEnded = true));
  await eventually(async () => hasEnded || (await waiting()) === 2);
  const hasEndedEarly = hasEnded;
  await requireStandby(pool, '');
  await Promise.all([probes, repeated]);
  expect(hasEndedEarly).toBe(false);
});
