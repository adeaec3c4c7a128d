import { Postpone } from 'seriatim';
import { inbox } from 'seriatim/postgres';
import { expect, it } from 'vitest';
import { book, eventually, newRelay, newSite, type Transaction, useServer } from './site.ts';

useServer();

/** The first `times` changes of the table fail with a serialization failure, during COMMIT. */
const conflictsAtCommit = (table: string, change: string, times: number): string => `
  create sequence tries; grant all on tries to public;
  create function conflict() returns trigger language plpgsql set search_path from current as $$ begin
    if nextval('tries') <= ${times} then raise serialization_failure; end if; return null; end $$;
  create constraint trigger conflict after ${change} on ${table}
    initially deferred for each row execute function conflict()`;

/** Resolves for all callers once two have come. */
function meeting(): () => Promise<void> {
  let arrived = 0;
  return () => {
    arrived++;
    return eventually(() => arrived >= 2);
  };
}

it.each<[string, (error: unknown) => unknown]>([
  ['throws', (error) => Promise.reject(error)],
  ['wraps', (cause) => Promise.reject(new Error('failed query', { cause }))],
  ['replaces', () => Promise.reject(new Error('failed query'))],
  ['swallows', () => {}],
])('repeats a handler that %s a serialization failure', async (_, react) => {
  const { admin, handle, count } = await newSite({}, { isolation: 'repeatable read' });
  await admin.query('insert into booked values (0)');
  const meet = meeting();
  let calls = 0;
  const add = async (transaction: Transaction) => {
    calls++;
    await meet();
    await transaction.query('update booked set cents = cents + 1').catch(react);
  };
  await Promise.all([handle(add), handle(add)]);
  expect([calls, await count('booked where cents = 2')]).toEqual([3, 1]);
});

it('repeats the victim of a deadlock', async () => {
  const { handle, count } = await newSite();
  const meet = meeting();
  const locking = (first: number, second: number) => async (transaction: Transaction) => {
    await transaction.query('select pg_advisory_xact_lock($1)', [first]);
    await meet();
    await transaction.query('select pg_advisory_xact_lock($1)', [second]);
    await book(transaction);
  };
  await Promise.all([handle(locking(1, 2)), handle(locking(2, 1))]);
  expect(await count('booked')).toBe(2);
});

it('repeats a conflict at COMMIT, and postpones after ten in a row', async () => {
  const { admin, handle, count } = await newSite();
  await admin.query(conflictsAtCommit('booked', 'insert', 12));
  await expect(handle(book)).rejects.toThrow(Postpone);
  expect(await count('tries where last_value = 10')).toBe(1);
  await handle(book);
  expect(await count('booked')).toBe(1);
});

it.each([
  [undefined, 'repeatable read'],
  ['read committed', 'read committed'],
  ['serializable', 'serializable'],
] as const)('with the option %s, runs at the level %s', async (isolation, level) => {
  const options = '-c default_transaction_isolation=repeatable\\ read';
  const { pool, handle } = await newSite({ options }, { isolation });
  const shown = await handle(
    async (transaction) => (await transaction.query('show transaction_isolation')).rows,
  );
  expect(shown).toEqual([{ transaction_isolation: level }]);
  expect(() => inbox(pool, { isolation: 'serializable; select' as never })).toThrow('isolation');
});

it.each(['a pool', 'an adapter'])(
  "repeats a relay's statement through %s, without a report",
  async (kind) => {
    const site = await newSite({ options: '-c default_transaction_isolation=serializable' });
    const query = (text: string, values: string[]) =>
      site.pool.query(text, values).catch((cause) => Promise.reject(new Error('failed query', { cause })));
    const { send, values, errors } = await newRelay(
      site,
      undefined,
      kind === 'a pool' ? site.pool : { query },
    );
    await site.admin.query(conflictsAtCommit('seriatim_outbox', 'delete', 3));
    await send('1');
    expect([await values(), errors]).toEqual([['1'], []]);
  },
);

it("repeats the pruner's statement", async () => {
  const { admin, handle, count } = await newSite();
  await admin.query(`insert into seriatim_inbox (subscription, message_id, expires_at)
    values ('gone', gen_random_uuid(), now()); ${conflictsAtCommit('seriatim_inbox', 'delete', 3)}`);
  await handle(book);
  await eventually(async () => (await count("seriatim_inbox where subscription = 'gone'")) === 0);
  expect(await count('tries where last_value = 4')).toBe(1);
});
