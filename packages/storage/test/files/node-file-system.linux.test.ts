/** These tests need GNU `stat` and `/proc`. */
import { execFileSync } from 'node:child_process';
import { constants, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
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

test('a large bsize without frsize is not taken for the unit', async () => {
  const [directory, other] = [temporaryDirectory(), temporaryDirectory()];
  reportBlocks({ bsize: 2 ** 20 });
  const unit = Number(execFileSync('stat', ['-f', '-c', '%S', directory]));
  expect(await nodeFileSystem().freeBytes(directory)).toBe(10 * unit);
  vi.stubEnv('PATH', other);
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  expect(await nodeFileSystem().freeBytes(other)).toBe(40_960);
  writeFileSync(join(other, 'stat'), '#!/bin/sh\necho 131072\n', { mode: 0o755 });
  for (let check = 1; check < 100; check++) expect(await nodeFileSystem().freeBytes(other)).toBe(40_960);
  expect(await nodeFileSystem().freeBytes(other)).toBe(1_310_720);
  expect(warn.mock.calls).toEqual([[expect.stringContaining(other), 'SeriatimWarning']]);
});

test('a durable file is open with O_DSYNC', async () => {
  const path = join(temporaryDirectory(), 'file');
  writeFileSync(path, '');
  const file = await nodeFileSystem().open(path, 'durable');
  const { dev, ino } = statSync(path);
  const descriptor = readdirSync('/proc/self/fd').find((one) => {
    const found = statSync(`/proc/self/fd/${one}`, { throwIfNoEntry: false });
    return found?.ino === ino && found.dev === dev;
  });
  const [, flags = ''] =
    /^flags:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8')) ?? [];
  await file.close();
  expect(Number.parseInt(flags, 8) & constants.O_DSYNC).toBe(constants.O_DSYNC);
});
