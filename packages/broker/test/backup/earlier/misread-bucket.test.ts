import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { openBackup } from '../../../src/backup/open-backup.ts';
import { type Answer, scriptedServer } from '../s3/scripted-server.ts';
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

it.each([403, 503])('fails on status %i, and names the local directory', async (status) => {
  await scriptedServer([status]);
  vi.stubEnv('AWS_MAX_ATTEMPTS', '1');
  await expect(openBesideDirectory()).rejects.toThrow('./s3:/bucket/shop');
});
