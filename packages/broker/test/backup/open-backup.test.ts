import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { openBackup } from '../../src/backup/open-backup.ts';
import { loadConfig } from '../../src/node/config/config.ts';
import { restoreBackup } from '../../src/node/restore-backup.ts';
import { writeSingleBackup } from './earlier/single-backup.ts';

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
