import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ManualClock, REAL_TURNS } from '../../../testkit/test/support/manual-clock.ts';
import { defaultStorageConfig } from '../../src/runtime/config.ts';
import { Scrub } from '../../src/segments/scrub.ts';
import {
  describeEntry,
  entries,
  openWhole,
  REPLICA,
  SHARD,
  temporaryDirectory,
  write,
} from '../support/fixture.ts';
import { meta } from '../support/reading.ts';
import { flip } from '../support/replicas.ts';

const { scrubIntervalMilliseconds, scrubBytesPerSecondMax } = defaultStorageConfig;
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('the scrub', () => {
  test('comes to everything once an interval, reads no faster than it may, and waits in between', async () => {
    const clock = new ManualClock(REAL_TURNS);
    const read: string[] = [];
    const item = (name: string) => ({
      run: async (pace: (bytes: number) => Promise<void>) => {
        read.push(`${name} begins`);
        await pace(scrubBytesPerSecondMax);
        read.push(`${name} ends`);
      },
    });
    const scrub = new Scrub({
      clock,
      random: () => 0,
      config: defaultStorageConfig,
      items: () => [item('b'), item('a')],
      onFault: (error) => {
        throw error;
      },
    });
    scrub.start();
    clock.jump(scrubIntervalMilliseconds / 2 - 1);
    await turn();
    expect(read).toEqual([]);
    clock.jump(1);
    await turn();
    clock.jump(999);
    await turn();
    expect(read).toEqual(['a begins']);
    clock.jump(1);
    await turn();
    expect(read).toEqual(['a begins', 'a ends']);
    clock.jump(scrubIntervalMilliseconds / 2);
    await turn();
    expect(read).toEqual(['a begins', 'a ends', 'b begins']);
    await scrub.close();
  });

  test('closes without waiting for the clock, if a read is under way', async () => {
    const clock = new ManualClock(REAL_TURNS);
    const run = async (pace: (bytes: number) => Promise<void>) => {
      await turn();
      await pace(scrubBytesPerSecondMax);
    };
    const onFault = (error: Error) => expect.unreachable(error.message);
    const scrub = new Scrub({
      clock,
      random: () => 0,
      config: defaultStorageConfig,
      items: () => [{ run }],
      onFault,
    });
    scrub.start();
    clock.jump(scrubIntervalMilliseconds);
    const closed = scrub.close();
    await turn();
    expect(clock.timers).toBe(0);
    await closed;
  });

  test.each([
    ['a flipped bit', (path: string) => flip(path, 10)],
    ['a deleted file', (path: string) => rmSync(path)],
  ])('has a state image written anew that is damaged at rest: %s', async (_, damage) => {
    const directory = temporaryDirectory();
    const clock = new ManualClock(REAL_TURNS);
    const { store } = await openWhole(directory, { clock });
    await write(store, entries(1, 3), { term: 1 });
    store.committed(SHARD, entries(1, 3), describeEntry);
    await store.checkpoint(SHARD, REPLICA, meta(3), [Buffer.from('state')]);
    expect(store.checkpointDue(SHARD)).toBe(false);
    const [name = ''] = readdirSync(join(directory, 'images'));
    damage(join(directory, 'images', name));
    const later = () => {
      clock.jump(scrubIntervalMilliseconds);
      return store.checkpointDue(SHARD);
    };
    await expect.poll(later).toBe(true);
    // Nothing was written since: the new image has the same index.
    await store.checkpoint(SHARD, REPLICA, meta(3), [Buffer.from('state')]);
    expect(store.checkpointDue(SHARD)).toBe(false);
    await store.close();
    const again = await openWhole(directory);
    expect(again.warnings).toEqual([]);
    expect(again.recovered[0]?.image).toEqual(meta(3));
    await again.store.close();
  });
});
