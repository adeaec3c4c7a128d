import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { openBackup } from '../../src/backup/open-backup.ts';
import { loadConfig } from '../../src/node/config/config.ts';
import { restoreBackup } from '../../src/node/restore-backup.ts';
import { type Answer, scriptedServer } from './s3/scripted-server.ts';
import { writeSingleBackup } from './single-backup.ts';

const LOCAL = { clusterId: 'local', timeMs: 1, meta: { name: 'meta', bytes: 0 }, partitions: [] };

beforeEach(() => {
  const before = process.cwd();
  const path = mkdtempSync(join(tmpdir(), 'seriatim-backup-'));
  process.chdir(path);
  return () => {
    process.chdir(before);
    rmSync(path, { recursive: true });
  };
});

async function openBesideDirectory(location = 's3://bucket/shop') {
  writeSingleBackup(location, LOCAL);
  return (await openBackup(location)).manifest;
}

it.each<[string, Answer[]]>([
  ['missing', [[404, 'NoSuchBucket']]],
  ['empty', [[404, 'NoSuchKey'], [200]]],
])('reads the local directory if the bucket is %s', async (_, answers) => {
  await scriptedServer(...answers);
  expect(await openBesideDirectory()).toEqual(LOCAL);
});

it('reads the local directory without credentials, and without any setting', async () => {
  await scriptedServer([403]);
  for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_ENDPOINT_URL']) {
    vi.stubEnv(name, undefined);
    expect(await openBesideDirectory()).toEqual(LOCAL);
  }
});

it('reads the local directory if no bucket can have its name', async () => {
  await scriptedServer([403]);
  expect(await openBesideDirectory('s3://my backups')).toEqual(LOCAL);
});

it('tells a restore that a run has replaced its backup', async () => {
  writeSingleBackup('shop', LOCAL);
  const backup = await openBackup('shop');
  const config = loadConfig({
    arguments: [],
    environment: {
      SERIATIM_NODE_ID: '1',
      SERIATIM_DATA_DIRECTORY: 'data',
      SERIATIM_PEERS: '1=127.0.0.1:7401',
    },
  });
  await expect(restoreBackup(backup, config, [])).rejects.toThrow(/is missing.*--repair/);
  writeSingleBackup('shop', { ...LOCAL, timeMs: 2 });
  await expect(restoreBackup(backup, config, [])).rejects.toThrow('`backup create` removed');
});

it.each([403, 503])('fails on status %i, and names the local directory', async (status) => {
  await scriptedServer([status]);
  vi.stubEnv('AWS_MAX_ATTEMPTS', '1');
  await expect(openBesideDirectory()).rejects.toThrow('./s3:/bucket/shop');
});

it.each(['s3:host/bucket', 'b2:shop', 'gs://backups/shop', '"s3://backups/shop"', 'https://host/shop', ''])(
  'refuses the location %j, which is no directory',
  async (location) => {
    await expect(openBackup(location)).rejects.toThrow('is no location for backups');
  },
);

it.each(['./b2:shop', 'backups/10:30'])('takes %s as a directory', async (location) => {
  writeSingleBackup(location, LOCAL);
  expect((await openBackup(location)).manifest).toEqual(LOCAL);
});
