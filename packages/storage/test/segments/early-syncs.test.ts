import { expect, test } from 'vitest';
import { EarlySyncs } from '../../src/segments/early-syncs.ts';
import * as library from '../mistakes/library.ts';
import { Machine } from '../mistakes/machine.ts';
import { describeEntry, entries, SHARD, write } from '../support/fixture.ts';

const KIB = 1_024;

/** Commits entries of this size one by one. Returns the number of segment syncs after each. */
async function syncsAfterEach(count: number, entryBytes: number): Promise<number[]> {
  const machine = new Machine(library);
  const { files } = machine;
  let syncs = 0;
  const create = files.create.bind(files);
  files.create = async (path) => {
    const file = await create(path);
    const sync = file.sync.bind(file);
    if (path.endsWith('.segment')) file.sync = () => sync().finally(() => syncs++);
    return file;
  };
  const { store } = await machine.open({ files, config: { journalFileBytes: 8_192 * KIB } });
  const counts: number[] = [];
  for (const entry of entries(1, count, entryBytes)) {
    await machine.wait(write(store, [entry], { term: 1 }));
    store.committed(SHARD, [entry], describeEntry);
    await machine.run(200);
    counts.push(syncs);
  }
  return counts;
}

test('a segment is synced each time that it has grown by 512 KiB', async () => {
  expect(await syncsAfterEach(4, 300 * KIB)).toEqual([0, 1, 1, 2]);
});

test('a segment that grows by more than 2 MiB at once is left to the system', async () => {
  expect(await syncsAfterEach(1, 2_100 * KIB)).toEqual([0]);
});

test('a node runs one early sync at a time, and pauses after it', async () => {
  const clock = { time: 0, now: () => clock.time };
  const syncs = new EarlySyncs(clock);
  const offer = (): Promise<boolean> => syncs.offer({ sync: async () => {} }, 512 * KIB);
  expect(await Promise.all([offer(), offer()])).toEqual([true, false]);
  clock.time = 9;
  expect(await offer()).toBe(false);
  clock.time = 10;
  expect(await offer()).toBe(true);
});
