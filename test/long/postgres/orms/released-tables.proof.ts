/** Programs of release 0.2.0 and of today share a database. */

import { symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type pg from 'pg';
import { fakeMessage } from 'seriatim';
import * as current from 'seriatim/postgres';
import { expect, it, onTestFinished } from 'vitest';
import { buildCommit } from '../../../support/earlier-build.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { save } from '../../../support/saved-programs.ts';
import { repository } from '../../../support/source-files.ts';
import { begin, eventually, newDatabase, to, usePostgres } from '../module/scene.ts';
import { MANUAL_FILES } from './manual-files.ts';

usePostgres();

type Release = typeof current;
const MESSAGE = fakeMessage({ group: 'a', value: 'v' });

/** Starts as a program does, and adds a message. Returns whether its inbox lacked MESSAGE. */
async function work({ inbox, outbox }: Release, pool: pg.Pool, value: string): Promise<boolean> {
  const [events, handled] = [outbox(pool), inbox(pool, { subscription: 'billing' })];
  await Promise.all([events.ensure(), handled.ensure()]);
  const connection = await begin(pool);
  await events.add(connection, 'orders', to('a', value));
  const isNew = await handled.add(connection, MESSAGE);
  await connection.query('commit');
  return isNew;
}

it('two releases share their tables, and never make a second one', { timeout: 900_000 }, async () => {
  const load = createRequire(join(buildCommit('dd8aa05b'), 'package.json'));
  const released: Release = load('./dist/postgres.cjs');
  const nodes = await ProcessCluster.start({ nodes: 1 });
  onTestFinished(() => nodes.destroy());
  await nodes.admin.topics.create({ name: 'orders', partitions: 1 });
  const releasedCluster = new (load('./dist/index.cjs').Cluster)({ endpoints: nodes.endpoints });
  onTestFinished(() => releasedCluster.close());
  const drain = async (release: Release, pool: pg.Pool): Promise<void> => {
    const events = release.outbox(pool);
    await using _relay = events.relay(release === released ? releasedCluster : nodes.cluster);
    await eventually(async () => (await events.status()).waiting === 0);
  };

  const { url, pool } = await newDatabase();
  expect([await work(released, pool, '1'), await work(current, pool, '2')]).toEqual([true, false]);
  await drain(released, pool);
  expect(await work(released, pool, '3')).toBe(false);
  await drain(current, pool);
  expect((await pool.query("select from pg_namespace where nspname = 'seriatim_public'")).rowCount).toBe(0);

  await work(released, pool, '4');
  const manual = save(MANUAL_FILES);
  symlinkSync(join(repository, 'node_modules/pg'), join(manual.project, 'node_modules/pg'));
  const move = manual.start('move.mjs', { DATABASE_URL: url });
  expect(await move.ended, move.stderr).toBe(0);
  expect((await pool.query("select from pg_tables where schemaname = 'public'")).rowCount).toBe(0);
  await expect(released.outbox(pool).ensure()).rejects.toThrow('already exists');
  await expect(released.inbox(pool).ensure()).rejects.toThrow('already exists');
  expect(await work(current, pool, '5')).toBe(false);
  await drain(current, pool);

  // The earlier release creates these tables for a role that has no right to create anything else.
  const migrated = await newDatabase();
  await migrated.pool.query(`${released.outbox(pool).sql} ${released.inbox(pool).sql} create role app login;
    grant select, insert, update, delete on all tables in schema public to app`);
  const app = migrated.connect('app');
  await work(current, app, '6');
  await drain(current, app);

  // Today's tables serve the earlier release, once it names their schema.
  const fresh = await newDatabase();
  await work(current, fresh.pool, '7');
  await expect(released.outbox(fresh.pool).ensure()).rejects.toThrow('already exists');
  const pointed = fresh.connect('postgres', '-c search_path=seriatim_public');
  expect(await work(released, pointed, '8')).toBe(false);
  await drain(released, pointed);

  const values = [];
  for await (const { value } of nodes.cluster.reader().read({ topic: 'orders', untilEnd: true }))
    values.push(`${value}`);
  expect(values).toEqual([...'12345678']);
});
