import fs from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { nodeFileSystem } from '../../src/files/node-file-system.ts';
import { temporaryDirectory } from '../support/fixture.ts';

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

const reportBlocks = (sizes: object) =>
  vi.spyOn(fs, 'statfs').mockResolvedValue({ bavail: 10, ...sizes } as never);

test('free space is counted in frsize, where Node reports it', async () => {
  reportBlocks({ bsize: 2 ** 20, frsize: 512 });
  expect(await nodeFileSystem().freeBytes('.')).toBe(5_120);
});

test('no directory is synced on Windows', async () => {
  const directory = join(temporaryDirectory(), 'new');
  vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
  const open = vi.spyOn(fs, 'open');
  await nodeFileSystem().makeDirectory(directory);
  await nodeFileSystem().syncDirectory(directory);
  expect(open).not.toHaveBeenCalled();
});

test('a file closes after a running sync, and after the write that follows the sync', async () => {
  const path = join(temporaryDirectory(), 'file');
  const file = await nodeFileSystem().create(path);
  const ended: string[] = [];
  await Promise.all([
    file
      .sync()
      .then(() => file.write(0, [Buffer.from('late')]))
      .then(() => ended.push('write')),
    file.close().then(() => ended.push('close')),
  ]);
  expect([ended, await fs.readFile(path, 'utf8')]).toEqual([['write', 'close'], 'late']);
  await expect(file.sync()).rejects.toMatchObject({ code: 'closed' });
});

test('zeros are synced in pieces while a file is filled with them', async () => {
  const file = await nodeFileSystem().create(join(temporaryDirectory(), 'file'));
  const sync = vi.spyOn(file, 'sync');
  await file.preallocate(2.5 * 2 ** 20);
  expect([sync.mock.calls.length, await file.size()]).toEqual([3, 2.5 * 2 ** 20]);
  await file.close();
});
