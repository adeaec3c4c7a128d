import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import fs, { type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { META_SHARD } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { expect, it, onTestFinished, vi } from 'vitest';
import { BackupDirectory } from '../../../src/backup/backup-directory.ts';
import { writeImage } from '../../../src/meta/image.ts';
import { MetaTables } from '../../../src/meta/meta-tables.ts';
import { loadConfig } from '../../../src/node/config/config.ts';
import { restoreBackup } from '../../../src/node/restore-backup.ts';
import { writeSingleBackup } from '../../backup/earlier/single-backup.ts';

it('a restore reports a disk fault and closes its files, whichever file it fails to create', async () => {
  const root = mkdtempSync(join(tmpdir(), 'seriatim-restore-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const backup = join(root, 'backup');
  const directory = new BackupDirectory(backup);
  const meta = await directory.write(META_SHARD, 'image', [...writeImage(new MetaTables(), 1 as Index)]);
  writeSingleBackup(backup, { clusterId: 'old', timeMs: 1, meta, partitions: [] });
  const flags = ['--node-id=1', `--data-directory=${root}/data`, '--peers=1=127.0.0.1:7201'];
  const config = loadConfig({ arguments: flags, environment: {} });

  const { open } = fs;
  const handles: FileHandle[] = [];
  let left = 0;
  const spy = vi.spyOn(fs, 'open').mockImplementation(async (path, how, mode) => {
    if (how === 'wx+' && --left === 0) throw new Error('the disk fails');
    const handle = await open(path, how, mode);
    handles.push(handle);
    return handle;
  });
  onTestFinished(() => spy.mockRestore());

  for (let failing = 1; ; failing++) {
    left = failing;
    const error = await restoreBackup(backup, config, []).then(
      () => null,
      ({ message }: Error) => message,
    );
    expect(handles.filter(({ fd }) => fd !== -1)).toEqual([]);
    if (left > 0) {
      expect({ error, hasTriedEnough: failing > 5 }).toEqual({ error: null, hasTriedEnough: true });
      return;
    }
    expect(error).toContain('the disk fails');
    expect(readdirSync(join(root, 'data'))).toEqual(['lock']);
  }
});
