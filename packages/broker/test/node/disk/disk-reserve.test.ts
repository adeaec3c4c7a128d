import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeFileSystem } from '@seriatim/storage';
import { expect, onTestFinished, test } from 'vitest';
import { ManualClock } from '../../../../testkit/test/support/manual-clock.ts';
import { keepReserve, keepReserveWhenRoom, releaseReserve } from '../../../src/node/disk/disk-reserve.ts';

test('the reserve stays until the disk has no room for a start', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-reserve-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const files = nodeFileSystem();
  const full = { ...files, freeBytes: async () => 0 };
  await releaseReserve(files, join(directory, 'new'));
  await keepReserve(files, directory);
  await releaseReserve(files, directory);
  await keepReserve(files, directory);
  expect(statSync(join(directory, 'reserve')).size).toBe(8 * 1024 * 1024);
  await releaseReserve(full, directory);
  await releaseReserve(full, directory);
  expect(readdirSync(directory)).toEqual([]);
});

test('a node that started on a full disk makes its reserve when there is room again', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-reserve-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const clock = new ManualClock();
  let room = false;
  const stop = await keepReserveWhenRoom({
    files: nodeFileSystem(),
    directory,
    clock,
    hasRoom: () => room,
    onFailure: (error) => expect.unreachable(String(error)),
  });
  clock.advance(10_000);
  expect(readdirSync(directory)).toEqual([]);
  room = true;
  clock.advance(2_000);
  await stop();
  expect(statSync(join(directory, 'reserve')).size).toBe(8 * 1024 * 1024);
});
