/** The adapters of the manual, with the real ORMs and their schema tools. */
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fakeMessage } from 'seriatim';
import { inbox, outbox, type Queryable } from 'seriatim/postgres';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { readActivities } from '../../../../packages/postgres/src/sessions/activity.ts';
import { pnpmCommand } from '../../../../scripts/lib/prepare.mjs';
import { followPage } from '../../../always/manual/follow-page.ts';
import { save } from '../../../support/saved-programs.ts';
import { repository } from '../../../support/source-files.ts';
import { INSTALL_MILLISECONDS_MAX, run, tool } from '../../../support/user-project.ts';
import { eventually, newDatabase, sceneOn, to, usePostgres } from '../module/scene.ts';
import { MANUAL_FILES } from './manual-files.ts';

usePostgres();

const PROJECT = join(import.meta.dirname, 'project');
const MESSAGE = fakeMessage({ group: 'a', value: 'v' });

interface Orm {
  readonly database: Queryable;
  transaction<Result>(work: (transaction: Queryable) => Promise<Result>): Promise<Result>;
  close(): Promise<void>;
}

beforeAll(async () => {
  const install = ['--dir', PROJECT, 'install', '--frozen-lockfile', '--prefer-offline'];
  await run(...pnpmCommand(install), repository);
}, INSTALL_MILLISECONDS_MAX);

function installIn(project: string): void {
  for (const name of ['drizzle-orm', 'kysely', 'pg'])
    symlinkSync(join(PROJECT, 'node_modules', name), join(project, 'node_modules', name));
}

const databases = () => import(join(PROJECT, 'databases.mjs'));

async function openOrm(name: string, url: string): Promise<Orm> {
  const { project } = save(MANUAL_FILES);
  installIn(project);
  const { adapt } = name === 'typeorm' ? { adapt: null } : await import(join(project, `adapt-${name}.mjs`));
  const orm: Orm = await (await databases()).open[name](url, adapt);
  onTestFinished(() => orm.close());
  return orm;
}

it('docs/build/orms.md works as it is written', async () => {
  const { url } = await newDatabase();
  await followPage('docs/build/orms.md', { env: { DATABASE_URL: url }, prepare: installIn });
});

const ODD = `"'\\? ?? $$ $a$ $1 :b %s;--`;

describe.each(['drizzle', 'knex', 'kysely', 'prisma', 'sequelize', 'typeorm'])('through %s', (name) => {
  it.each([
    ['the default names', {}, {}],
    ['odd names', { schema: ODD, table: ODD }, { schema: ODD, table: `${ODD}é` }],
    ['odd names in the default schema', { table: ODD }, { table: `${ODD}é` }],
  ])('all calls work with %s', async (_, outboxNames, inboxNames) => {
    const { url, pool } = await newDatabase();
    await pool.query(`create schema "${ODD.replace('"', '""')}"`);
    const orm = await openOrm(name, url);
    const events = outbox(orm.database, outboxNames);
    const handled = inbox(orm.database, { ...inboxNames, subscription: 'billing' });
    await events.ensure();
    await handled.ensure();
    await orm.transaction(async (transaction) => transaction.query(events.sql, []));
    const { broker, relay, drained, values, errors } = await sceneOn(pool);

    const failing = orm.transaction(async (transaction) => {
      await events.add(transaction, 'orders', to('a', 'rolled back'));
      expect(await handled.add(transaction, MESSAGE)).toBe(true);
      throw new Error('declined');
    });
    await expect(failing).rejects.toThrow('declined');
    await orm.transaction(async (transaction) => {
      // This one has to find its tables.
      await outbox(orm.database, outboxNames).add(transaction, 'orders', to('a', ODD));
      await events.add(transaction, 'orders', to('a', '2', '3'));
      await events.add(transaction, 'absent', [...to('b', 'skipped'), ...to('c', 'retried')]);
    });
    await expect(events.add(orm.database, 'orders', to('a', 'outside'))).rejects.toThrow('not open');
    const record = () => orm.transaction((transaction) => handled.add(transaction, MESSAGE));
    expect([await record(), await record()]).toEqual([true, false]);
    await orm.transaction(async (transaction) => {
      const other = fakeMessage({ group: 'b', value: 'v', offset: 1 });
      expect(await handled.add(transaction, [MESSAGE, other])).toEqual([other]);
    });
    await handled.forget(MESSAGE.topic, 'billing');
    expect(await record()).toBe(true);

    relay(events);
    await eventually(async () => (await events.status()).stoppedGroups === 2);
    const [skipped, retried] = (await events.status()).stopped;
    expect([await events.skip(`${skipped?.id}`), await events.retry(`${retried?.id}`)]).toEqual([true, true]);
    await broker.cluster.admin.topics.create({ name: 'absent' });
    await drained(0, events);
    expect([await values(), await values('c', 'absent')]).toEqual([[ODD, '2', '3'], ['retried']]);
    expect(errors.filter(({ message }) => !message.includes('topic absent'))).toEqual([]);
  });

  it('a relay can ask what has become of its statement', async () => {
    const orm = await openOrm(name, (await newDatabase()).url);
    expect(await readActivities(orm.database, [{ tag: '/* lost */' }])).toEqual(['absent']);
  });

  it('an inbox deletes its expired rows', async () => {
    const { url, pool } = await newDatabase();
    const orm = await openOrm(name, url);
    const handled = inbox(orm.database);
    await handled.ensure();
    await pool.query("insert into seriatim_public.seriatim_inbox values ('gone', gen_random_uuid(), now())");
    await orm.transaction((transaction) => handled.add(transaction, MESSAGE));
    const expired = "select from seriatim_public.seriatim_inbox where subscription = 'gone'";
    await eventually(async () => (await pool.query(expired)).rowCount === 0);
  });
});

const push = (url: string) =>
  run(
    tool('drizzle-kit', PROJECT),
    ['push', '--force', '--dialect=postgresql', '--schema=drizzle-schema.mjs', `--url=${url}`],
    PROJECT,
  );

it.each(['drizzle', 'sequelize', 'typeorm'])(
  'the schema tool of %s drops a table in public, but none of ours',
  async (name) => {
    const { url, pool } = await newDatabase();
    const { commit, relay, drained, values } = await sceneOn(pool);
    await inbox(pool).ensure();
    await commit(to('a', '1'));
    const tables = async () => (await pool.query('select relname from pg_stat_user_tables order by 1')).rows;
    // With a new table beside a dropped one, drizzle-kit would ask whether it is renamed.
    await pool.query('create table orders ()');
    const kept = await tables();
    await pool.query('create table unknown ()');
    await (name === 'drizzle' ? push(url) : (await databases()).synchronize[name](url));
    expect(await tables()).toEqual(kept);
    relay();
    await drained();
    expect(await values()).toEqual(['1']);
  },
);
