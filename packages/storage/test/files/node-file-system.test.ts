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
