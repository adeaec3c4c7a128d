/** A start with a journal that is too large for the free space. */
import type { ShardId } from '@seriatim/multiraft';
import { expect, test, vi } from 'vitest';
import { ManualClock, REAL_TURNS } from '../../../testkit/test/support/manual-clock.ts';
import { nodeFileSystem } from '../../src/files/node-file-system.ts';
import {
  describeEntry,
  entries,
  openWhole,
  smallConfig,
  temporaryDirectory,
  write,
} from '../support/fixture.ts';

const SHARDS = Array.from({ length: 12 }, (_, at) => (at + 1) as ShardId);
const LOG = entries(1, 2, 700);
const COPY_BYTES = 1_400;
const STOP_BYTES = 1_000_000;

/** Returns the bytes written to the journal by the start, and by the next check of space. */
async function journalWrites(freeBytes: number, isCommitted: boolean): Promise<readonly number[]> {
  const directory = temporaryDirectory();
  const { store: before } = await openWhole(directory);
  await Promise.all(SHARDS.map((shard) => write(before, LOG, { shard, term: 1 })));
  for (const shard of SHARDS) {
    if (isCommitted) before.committed(shard, LOG, describeEntry);
    await write(before, [], { shard, term: 2 });
  }
  await before.close();

  const clock = new ManualClock(REAL_TURNS);
  const files = { ...nodeFileSystem(), freeBytes: async () => freeBytes };
  const config = { ...smallConfig, freeBytesRefuse: 9 * STOP_BYTES, freeBytesStop: STOP_BYTES };
  const { store } = await openWhole(directory, { clock, config, files });
  const atStart = store.statistics().journal.bytes;
  const synced = vi.spyOn(files, 'syncDirectory');
  clock.jump(2_000);
  // The check first removes the oldest file, which has no entries.
  await expect.poll(() => synced.mock.settledResults[0]?.type).toBe('fulfilled');
  await new Promise(setImmediate);
  await store.close();

  const again = await openWhole(directory);
  expect(again.recovered.map((shard) => shard.entries.length)).toEqual(SHARDS.map(() => LOG.length));
  await again.store.close();
  return [atStart, store.statistics().journal.bytes - atStart];
}

test('the journal copies entries forward only after it has started', async () => {
  const [atStart, later] = await journalWrites(2 * STOP_BYTES, false);
  expect(atStart).toBeLessThan(COPY_BYTES);
  expect(later).toBeGreaterThan(SHARDS.length * COPY_BYTES);
});

test('a full disk gets no copy of committed entries', async () => {
  expect(Math.max(...(await journalWrites(STOP_BYTES / 2, true)))).toBeLessThan(COPY_BYTES);
});

test('the copies of all shards together fit into the free space', async () => {
  const [, later] = await journalWrites(16_000, false);
  expect(later).toBeGreaterThan(COPY_BYTES);
  expect(later).toBeLessThan(8_000);
});
