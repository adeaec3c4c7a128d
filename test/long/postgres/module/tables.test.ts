/** Where `ensure` puts the tables, and what it repairs. */
import type pg from 'pg';
import { fakeMessage } from 'seriatim';
import { type Inbox, inbox, outbox } from 'seriatim/postgres';
import { describe, expect, it } from 'vitest';
import { begin, newDatabase, newScene, sceneOn, to, usePostgres } from './scene.ts';

usePostgres();

const linesOf = async (pool: pg.Pool, text: string): Promise<string[]> =>
  (await pool.query({ text, rowMode: 'array' })).rows.map((row) => row.join(' ')).sort();

const schemasOf = (pool: pg.Pool, table: string): Promise<string[]> =>
  linesOf(pool, `select schemaname from pg_tables where tablename = '${table}'`);

/** All that the current schema defines. */
const definitionsIn = (pool: pg.Pool): Promise<string[]> =>
  linesOf(
    pool,
    `with tables as (select oid from pg_class where relnamespace = current_schema::regnamespace and relkind = 'r')
     select concat_ws(' ', table_name, column_name, data_type, collation_name, column_default, is_nullable, is_identity)
       from information_schema.columns where table_schema = current_schema
     union all select indexdef from pg_indexes where schemaname = current_schema
     union all select pg_get_constraintdef(oid) from pg_constraint where conrelid in (table tables)
     union all select pg_get_triggerdef(oid) || tgenabled::text from pg_trigger where tgrelid in (table tables)
     union all select pg_get_functiondef(oid) from pg_proc where pronamespace = current_schema::regnamespace`,
  );

const MESSAGE = fakeMessage({ group: 'a', value: 'v' });

async function isNew(pool: pg.Pool, box: Inbox, start = 'begin'): Promise<boolean> {
  const connection = await begin(pool, start);
  const added = await box.add(connection, MESSAGE);
  await connection.query('commit');
  return added;
}

describe('ensure', () => {
  it.each([
    'drop function seriatim_outbox_read, seriatim_outbox_mark, seriatim_outbox_settle',
    'drop function seriatim_outbox_number cascade',
    'alter table seriatim_outbox disable trigger seriatim_number',
    'drop table seriatim_outbox_groups, seriatim_outbox_relay',
    'alter table seriatim_outbox alter number drop identity',
    'alter table seriatim_outbox alter id drop default, alter added_at drop default, alter id drop not null',
    'alter table seriatim_outbox alter topic type text collate "default"',
    'alter table seriatim_outbox_groups drop constraint seriatim_outbox_groups_pkey',
    'alter table seriatim_outbox_relay alter sole drop default, drop constraint seriatim_outbox_relay_sole_check',
    'alter table seriatim_inbox drop constraint seriatim_inbox_pkey; drop index seriatim_inbox_expires_at_idx',
  ])('keeps the rows, and undoes: %s', async (damage) => {
    const { pool, commit, relay, drained, values, errors } = await newScene();
    await inbox(pool).ensure();
    await isNew(pool, inbox(pool));
    await commit(to('a', '1', '2'));
    const whole = await definitionsIn(pool);
    await pool.query(damage);
    expect(await definitionsIn(pool)).not.toEqual(whole);
    await Promise.all([1, 2, 3].flatMap(() => [outbox(pool).ensure(), inbox(pool).ensure()]));
    expect(await definitionsIn(pool)).toEqual(whole);
    await commit(to('a', '3'));
    relay();
    await drained();
    expect([await values(), errors, await isNew(pool, inbox(pool))]).toEqual([['1', '2', '3'], [], false]);
  });

  it('creates the table of messages beside the remaining parts', async () => {
    const { pool, events } = await newScene();
    const whole = await definitionsIn(pool);
    await pool.query('drop table seriatim_outbox');
    await events.ensure();
    expect(await definitionsIn(pool)).toEqual(whole);
  });

  it.each([
    ['alter table seriatim_outbox drop headers', /"seriatim_outbox".*does not exist.*headers json/],
    ['alter table seriatim_outbox_groups alter mark type jsonb', /"seriatim_outbox_groups".*another type/],
    [
      'alter table seriatim_outbox alter id drop not null; update seriatim_outbox set id = null',
      /"id".*null/,
    ],
  ])('changes nothing, and names the cause after: %s', async (damage, cause) => {
    const { pool, commit } = await newScene();
    await commit(to('a', '1'));
    await pool.query(`${damage}; drop function seriatim_outbox_read`);
    const damaged = await definitionsIn(pool);
    await expect(outbox(pool).ensure()).rejects.toThrow(cause);
    expect(await definitionsIn(pool)).toEqual(damaged);
  });

  it('names the part that the role may not create, and a schema that is missing', async () => {
    const { pool, connect } = await newDatabase();
    await pool.query(outbox(pool).sql);
    await pool.query(`create role modest login; grant all on all tables in schema seriatim_public to modest;
      drop function seriatim_public.seriatim_outbox_mark`);
    await expect(outbox(connect('modest')).ensure()).rejects.toMatchObject({
      code: '42501',
      message: expect.stringMatching(/the function "seriatim_outbox_mark".*permission denied/),
    });
    await expect(outbox(pool, { schema: 'absent' }).ensure()).rejects.toThrow('absent does not exist');
    await expect(outbox(connect('postgres', '-c search_path=none')).ensure()).rejects.toThrow(
      '"none" does not',
    );
    await expect(outbox(pool, { table: 'absent' }).status()).rejects.toMatchObject({ code: '42P01' });
  });

  it('waits for no lock if all is there, and leaves the search_path as it was', async () => {
    const { pool, events } = await newScene();
    const migration = await begin(pool);
    const path = await migration.query('show search_path');
    await events.add(migration, 'orders', to('a', '1'));
    await migration.query(outbox(pool, { table: 'other' }).sql);
    await outbox(pool).ensure();
    expect((await migration.query('show search_path')).rows).toEqual(path.rows);
  });

  it.each(['read\\ committed', 'serializable'])('works from many connections at %s', async (level) => {
    const pool = (await newDatabase()).connect('postgres', `-c default_transaction_isolation=${level}`);
    const eight = Array.from({ length: 8 });
    await Promise.all(eight.map(() => pool.query('select')));
    const box = outbox(pool);
    await Promise.all(
      eight.map(() => (level === 'serializable' ? outbox(pool).ensure() : pool.query(box.sql))),
    );
    expect(await schemasOf(pool, 'seriatim_outbox')).toEqual(['seriatim_public']);
  });
});

describe('the schema seriatim_public', () => {
  it('gets the new tables, which every path with public finds', async () => {
    const { pool, connect } = await newDatabase();
    const { commit, relay, drained, values } = await sceneOn(pool);
    await inbox(pool).ensure();
    await pool.query('create schema tenant');
    const tenant = connect('postgres', '-c search_path=tenant,public');
    for (const box of [outbox(tenant), outbox(pool, { schema: 'public' })]) {
      await box.ensure();
      await commit(to('a', '1'), 'orders', box);
    }
    await commit(to('a', '2'), 'orders', outbox(pool));
    relay(outbox(pool));
    await drained();
    expect(await values()).toEqual(['1', '1', '2']);
    expect(await isNew(pool, inbox(pool))).toBe(true);
    expect(await isNew(tenant, inbox(tenant))).toBe(false);
    expect(await isNew(pool, inbox(pool, { schema: 'public' }))).toBe(false);
    const homes = "select distinct schemaname from pg_tables where tablename like 'seriatim%'";
    expect(await linesOf(pool, homes)).toEqual(['seriatim_public']);
  });

  it('is not shared by paths without public, and an inbox follows the path of each transaction', async () => {
    const { pool, connect } = await newDatabase();
    const handled = inbox(pool);
    await Promise.all([handled.ensure(), outbox(pool).ensure()]);
    for (const name of ['one', 'two']) {
      await pool.query(`create schema ${name}`);
      const tenant = connect('postgres', `-c search_path=${name}`);
      await Promise.all([inbox(tenant).ensure(), outbox(tenant).ensure()]);
    }
    expect(await schemasOf(pool, 'seriatim_outbox')).toEqual(['one', 'seriatim_public', 'two']);
    const answers = [];
    for (const path of ['public', 'one, public', 'two', 'one', 'public, two'])
      answers.push(await isNew(pool, handled, `begin; set local search_path = ${path}`));
    expect(answers).toEqual([true, true, true, false, false]);
  });

  it('comes back after a reset, for an outbox that has used it', async () => {
    const { pool } = await newDatabase();
    const { events, commit, drained } = await sceneOn(pool);
    await commit(to('a', '1', '2'));
    await pool.query('drop schema public, seriatim_public cascade; create schema public');
    await events.ensure();
    await commit(to('a', '3'));
    await drained(1, outbox(pool));
  });

  it('leaves tables in public where they are', async () => {
    const { pool } = await newDatabase();
    await outbox(pool, { schema: 'public' }).ensure();
    await inbox(pool).ensure();
    await outbox(pool).ensure();
    expect(await schemasOf(pool, 'seriatim_outbox')).toEqual(['public']);
    expect(await schemasOf(pool, 'seriatim_inbox')).toEqual(['seriatim_public']);
  });

  it('is left out by a role that may create tables, but no schema', async () => {
    const { pool, connect } = await newDatabase();
    await pool.query('create role builder login; grant create on schema public to builder');
    const { commit, drained } = await sceneOn(connect('builder'));
    await commit(to('a', '1'));
    await outbox(pool).ensure();
    await drained(1, outbox(pool));
    expect(await schemasOf(pool, 'seriatim_outbox')).toEqual(['public']);
  });

  it("serves two applications, and neither can use the other's table", async () => {
    const { name, pool, connect } = await newDatabase();
    await pool.query(`create role shop login; create role blog login; grant create on database ${name} to shop;
      grant create on schema public to shop, blog`);
    await outbox(connect('shop')).ensure();
    const blog = connect('blog');
    await expect(outbox(blog).ensure()).rejects.toThrow('permission denied');
    await outbox(blog, { table: 'posts' }).ensure();
    expect(await schemasOf(pool, 'posts')).toEqual(['seriatim_public']);
  });

  it('gives an application the default rights of public after a migration', async () => {
    const { pool, connect } = await newDatabase();
    await pool.query(`create role app login; revoke all on schema public from public;
      grant usage on schema public to app; alter default privileges revoke execute on functions from public;
      alter default privileges in schema public grant execute on functions to app;
      alter default privileges in schema public grant select, insert, update, delete on tables to app`);
    await pool.query(outbox(pool).sql + inbox(pool).sql);
    const app = connect('app');
    const { commit, relay, drained, values } = await sceneOn(app);
    await inbox(app).ensure();
    await commit(to('a', '1'));
    relay();
    await drained();
    expect([await values(), await isNew(app, inbox(app))]).toEqual([['1'], true]);
  });
});
