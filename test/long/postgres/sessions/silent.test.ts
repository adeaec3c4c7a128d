import { fakeMessage, Postpone } from 'seriatim';
import { expect, it, onTestFinished } from 'vitest';
import { openPool } from '../open-pool.ts';
import { book, eventually, newRelay, newSite, useServer } from './site.ts';

useServer();

const IS_LOCKED = "wait_event_type = 'Lock'";

it.each(['end', 'stay'] as const)(
  'goes on if the connections fall silent, and their sessions %s',
  async (fate) => {
    const site = await newSite({ idleTimeoutMillis: 0 });
    const { address, handle, sessions, count } = site;
    const { send, values, errors } = await newRelay(site);
    await send('1');
    await Promise.all([1, 2, 3, 4].map(() => handle(book)));
    await eventually(() => site.pool.idleCount === site.pool.totalCount);
    const { rows } = await site.admin.query('select now()::text');
    const interrupted = handle((transaction) => {
      address.vanish(fate);
      return book(transaction);
    });
    await expect(interrupted).rejects.toThrow(Postpone);
    // The idle connections are gone too, so this needs no second attempt.
    await handle(book);
    await send('2');
    await eventually(
      async () => (await sessions(`backend_start < '${rows[0].now}' and query like '/*%'`)) === 0,
    );
    expect([await count('booked'), await values(), errors]).toMatchObject([
      5,
      ['1', '2'],
      [{ code: 'DEADLINE' }],
    ]);
  },
);

it('frees the places of idle connections that are silent, and of connects that hang', async () => {
  const { address, url, pool, handle, count } = await newSite({ max: 2 });
  address.vanish();
  address.target = null;
  const outcomes = Promise.all([handle(book), handle(book)].map((one) => one.catch((error) => error)));
  await eventually(() => address.unanswered === 1 && pool.totalCount === 2);
  address.target = url;
  expect(await outcomes).toEqual([expect.any(Postpone), expect.any(Postpone)]);
  await handle(book);
  expect(await count('booked')).toBe(1);
});

it("gives up the pruner's silent connection", async () => {
  const { admin, address, pool, handled, settings, count } = await newSite({ max: 1 }, { keep: '1s' });
  await admin.query(`insert into seriatim_inbox (subscription, message_id, expires_at)
    values ('gone', gen_random_uuid(), now())`);
  const other = openPool(settings);
  onTestFinished(() => other.end());
  // The test adds in its own transaction, so only the pruner uses the pool.
  const add = async () => {
    const connection = await other.connect();
    await connection.query('begin');
    await handled.add(connection, fakeMessage({ group: 'a', value: '' }));
    await connection.query('rollback');
    connection.release();
  };
  await pool.query('select');
  address.vanish();
  await eventually(() =>
    add().then(async () => (await count("seriatim_inbox where subscription = 'gone'")) === 0),
  );
  expect(pool.totalCount).toBe(1);
});

it('postpones if query_timeout finds a silent connection', async () => {
  const { address, handle } = await newSite({ query_timeout: 2_000 });
  const interrupted = handle((transaction) => {
    address.vanish();
    return book(transaction);
  });
  await expect(interrupted).rejects.toThrow(Postpone);
});

it('cuts no statement that runs, whether or not the server can be asked', async () => {
  const site = await newSite();
  const { address, url, pool, handle, lock, sessions, count } = site;
  const { send, errors } = await newRelay(site);
  await send('1');
  const unlocks = [await lock('booked'), await lock('seriatim_outbox_relay')];
  const waiting = handle(book);
  await eventually(async () => (await sessions(IS_LOCKED)) === 2);
  const pids = async () =>
    (await site.admin.query(`select pid from pg_stat_activity where ${IS_LOCKED} order by 1`)).rows;
  const before = await pids();
  address.target = null;
  await eventually(() => errors.length > 0);
  address.target = url;
  let questions = 0;
  pool.on('remove', () => questions++);
  await eventually(() => questions >= 5);
  expect(await pids()).toEqual(before);
  for (const unlock of unlocks) await unlock();
  await waiting;
  await send('2');
  expect([await count('booked'), errors[0]?.message]).toEqual([1, expect.stringContaining("can't ask")]);
});

it('lets the relay and the pool close while no server answers', async () => {
  const site = await newSite();
  const { address, pool, handle } = site;
  const { relay, send } = await newRelay(site);
  await send('1');
  const lease = new AbortController();
  const aborted = handle(async (transaction) => {
    await eventually(() => pool.idleCount === pool.totalCount - 1);
    address.vanish();
    address.target = null;
    const booked = book(transaction);
    lease.abort();
    await booked;
  }, lease.signal).catch(() => 'rejected');
  await eventually(() => lease.signal.aborted);
  await relay.close();
  await pool.end();
  expect(await aborted).toBe('rejected');
});

it('asks through an adapter, and gives up only a statement that does not run', async () => {
  const site = await newSite();
  let isLost = false;
  const losing = (text: string, values: string[]) => {
    if (!isLost) return site.pool.query(text, values);
    isLost = false;
    return new Promise(() => {});
  };
  let questions = 0;
  const counting = async (text: string, values: string[]) => {
    const answer = await site.pool.query(text, values);
    if (text.includes('pg_stat_activity')) questions++;
    return answer;
  };
  const locked = await newRelay(site, 'locked', { query: counting });
  const lost = await newRelay(site, 'lost', { query: losing });
  await locked.send('1');
  const term = async () => (await site.admin.query('select term from locked_relay')).rows;
  const before = await term();
  const unlock = await site.lock('locked_relay');
  isLost = true;
  await eventually(() => !isLost);
  await lost.send('1');
  await eventually(() => questions > 0);
  await unlock();
  await locked.send('2');
  expect([await term(), await lost.values()]).toEqual([before, ['1']]);
});
