/**
 * A state image that is gone or damaged, with a journal that no longer reaches back to where it
 * could replace it.
 */
import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { META_SHARD, type ShardId } from '@seriatim/multiraft';
import type { Entry, Index, Term } from '@seriatim/raft';
import { describe, expect, test } from 'vitest';
import { openNodeStore } from '../../src/open-node-store.ts';
import {
  describeEntry,
  entries,
  entry,
  openWhole,
  REPLICA,
  SHARD,
  storeOptions,
  temporaryDirectory,
  write,
} from '../support/fixture.ts';
import { chunksOf, indexes, meta, readAll } from '../support/reading.ts';

/** The journal no longer holds what the image covers. */
async function withReleasedJournal(): Promise<string> {
  const directory = temporaryDirectory();
  const { store } = await openWhole(directory);
  for (let i = 1; i <= 150; i++) {
    await write(store, [entry(i, 200)], { term: 1 });
    store.committed(SHARD, [entry(i, 100)], describeEntry);
  }
  await store.checkpoint(SHARD, REPLICA, meta(145), chunksOf('state'));
  await store.close();
  rmSync(join(directory, 'images'), { recursive: true });
  return directory;
}

/** An image with index 8 and term 2 has arrived, but the journal still has this log. */
async function crashedBeforeReset(log: readonly Entry[]): Promise<string> {
  const directory = temporaryDirectory();
  const { store } = await openWhole(directory);
  await write(store, log, { term: 4 });
  const writer = store.receiveImage(SHARD, REPLICA, meta(8, 2));
  for (const chunk of chunksOf('sent')) await writer.add(chunk);
  await writer.complete();
  await store.close();
  return directory;
}

describe('A lost state', () => {
  test('a lost image costs nothing when the segments reach back to the beginning', async () => {
    const directory = await withReleasedJournal();
    for (const start of [1, 2]) {
      const { store, recovered, warnings } = await openWhole(directory);
      expect(recovered, `start ${start}`).toMatchObject([{ image: null, first: 1, hardState: { term: 1 } }]);
      expect(indexes(recovered[0]?.entries ?? [])).toEqual(indexes(entries(1, 150)));
      expect(warnings.join()).toContain('built again from segments');
      // The host applies all of it again and is asked for an image at once.
      store.committed(SHARD, recovered[0]?.entries ?? [], describeEntry);
      expect(await readAll(store, 1)).toEqual(indexes(entries(1, 150)));
      expect(store.checkpointDue(SHARD)).toBe(true);
      await store.close();
    }
  });

  test('a shard whose image is lost and that can not be built again waits for an image, the others go on', async () => {
    const directory = await withReleasedJournal();
    const healthy = 8 as ShardId;
    const { store: before } = await openWhole(directory);
    await write(before, entries(1, 3), { shard: healthy, term: 1 });
    await before.close();
    const segments = join(directory, 'segments', String(SHARD));
    const [oldest = ''] = readdirSync(segments).filter((name) => name.endsWith('.segment'));
    rmSync(join(segments, oldest));
    for (const start of [1, 2]) {
      const { store, recovered, warnings } = await openWhole(directory);
      const lost = recovered.find(({ shard }) => shard === SHARD);
      const first = lost?.entries[0]?.index ?? 0;
      expect(first, `start ${start}`).toBeGreaterThan(1);
      expect(lost).toMatchObject({
        image: null,
        lostTo: { index: first - 1, term: 1 },
        hardState: { term: 1 },
      });
      expect(indexes(lost?.entries ?? [])).toEqual(indexes(entries(first, 150)));
      expect(recovered.find(({ shard }) => shard === healthy)).toMatchObject({
        entries: entries(1, 3),
        lostTo: null,
      });
      expect(warnings.join()).toContain(`shard ${SHARD}: the state up to entry ${first - 1} is lost`);
      await store.close();
    }
    // An image of another replica comes, and what the log holds behind it stays.
    const { store } = await openWhole(directory);
    const writer = store.receiveImage(SHARD, REPLICA, meta(148));
    for (const chunk of chunksOf('sent')) await writer.add(chunk);
    await writer.complete();
    const reset = { index: 148 as Index, term: 1 as Term };
    const kept = { shard: SHARD, replica: REPLICA, hardState: null, entries: entries(149, 150, 200), reset };
    await new Promise<void>((resolve) => store.write(kept, resolve));
    await store.close();
    const again = await openWhole(directory);
    const whole = again.recovered.find(({ shard }) => shard === SHARD);
    expect(whole).toMatchObject({ image: meta(148), entries: entries(149, 150, 200), lostTo: null });
    expect(again.warnings).toEqual([]);
    await again.store.close();
  });

  test.each([
    { last: 8, term: 1 },
    { last: 10, term: 1 },
    { last: 10, term: 3 },
  ])(
    'entries that a received image contradicts do not return when it is lost: %j',
    async ({ last, term }) => {
      const directory = await crashedBeforeReset(entries(1, last, 20, term));
      const restarted = await openWhole(directory);
      await restarted.store.close();
      rmSync(join(directory, 'images'), { recursive: true });
      const { store, recovered } = await openWhole(directory);
      await store.close();
      expect(recovered).toMatchObject([{ entries: [], commit: 8, lostTo: { index: 8 } }]);
    },
  );

  test('entries that agree with a received image stay after a crash', async () => {
    const { store, recovered } = await openWhole(await crashedBeforeReset(entries(1, 10, 20, 2)));
    await store.close();
    expect(recovered).toMatchObject([{ image: meta(8, 2), entries: entries(9, 10, 20, 2) }]);
  });

  test('entries stay that an earlier release has added behind contradicted ones', async () => {
    // They need more space than a journal file has.
    const added = entries(9, 60, 500, 2);
    const directory = await crashedBeforeReset([...entries(1, 8), ...added]);
    for (const image of [meta(8, 2), meta(8, 2), null]) {
      if (image === null) rmSync(join(directory, 'images'), { recursive: true });
      const { store, recovered } = await openWhole(directory);
      await store.close();
      expect(recovered).toMatchObject([{ image, entries: added }]);
    }
  });

  test('a state that is lost again can come with the same image, and its records stay', async () => {
    const directory = await withReleasedJournal();
    const whole = temporaryDirectory();
    cpSync(directory, whole, { recursive: true });
    const sender = await openWhole(whole);
    sender.store.committed(SHARD, sender.recovered[0]?.entries ?? [], describeEntry);
    const { store: emptied } = await openWhole(directory);
    await emptied.close();
    rmSync(join(directory, 'segments'), { recursive: true });
    for (const _loss of [1, 2, 3]) {
      const { store, recovered } = await openWhole(directory);
      expect(recovered[0]?.lostTo).not.toBe(null);
      const [replaced = ''] = readdirSync(join(directory, 'segments'));
      const writer = store.receiveImage(SHARD, REPLICA, meta(150));
      for (const chunk of chunksOf('sent')) await writer.add(chunk);
      for await (const piece of sender.store.records(SHARD, 150 as Index)) await writer.addRecords(piece);
      await writer.complete();
      const reset = { index: 150 as Index, term: 1 as Term };
      const installed = { shard: SHARD, replica: REPLICA, hardState: null, entries: [], reset };
      await new Promise<void>((resolve) => store.write(installed, resolve));
      await store.close();
      // As after a crash that left one file of the directory that was replaced.
      await expect.poll(() => readdirSync(join(directory, 'segments'))).not.toContain(replaced);
      mkdirSync(join(directory, 'segments', replaced));
      writeFileSync(join(directory, 'segments', replaced, 'whole'), '');
      const again = await openWhole(directory);
      expect(again.recovered).toMatchObject([{ image: meta(150), lostTo: null, first: 1 }]);
      expect(await readAll(again.store, 1)).toEqual(indexes(entries(1, 150)));
      await again.store.close();
      rmSync(join(directory, 'images'), { recursive: true });
      const [name = ''] = readdirSync(join(directory, 'segments'));
      const segments = join(directory, 'segments', name);
      const [oldest = ''] = readdirSync(segments).filter((file) => file.endsWith('.segment'));
      rmSync(join(segments, oldest));
    }
    await sender.store.close();
  });

  test('a quiet shard can lose its state after a crash cut off the note of its last commit', async () => {
    const directory = temporaryDirectory();
    const { store: before } = await openWhole(directory);
    await write(before, entries(1, 100, 200), { term: 1 });
    before.committed(SHARD, entries(1, 100, 200), describeEntry);
    await before.checkpoint(SHARD, REPLICA, meta(100), chunksOf('state'));
    const crashed = temporaryDirectory();
    cpSync(directory, crashed, { recursive: true });
    await before.close();
    const { store } = await openWhole(crashed);
    const busy = { shard: 8 as ShardId, term: 1 };
    await write(store, entries(1, 100, 200), busy);
    store.committed(busy.shard, entries(1, 100, 200), describeEntry);
    // Now the journal's old file goes.
    await store.checkpoint(busy.shard, REPLICA, meta(100), chunksOf('state'));
    await store.close();
    rmSync(join(crashed, 'images'), { recursive: true });
    const segments = join(crashed, 'segments', String(SHARD));
    const [oldest = ''] = readdirSync(segments).filter((name) => name.endsWith('.segment'));
    rmSync(join(segments, oldest));
    const again = await openWhole(crashed);
    expect(again.recovered.find(({ shard }) => shard === SHARD)).toMatchObject({
      lostTo: { index: 100 },
      commit: 100,
    });
    await again.store.close();
  });
});

describe('A node with only a few entries without records', () => {
  async function young(shard: ShardId): Promise<string> {
    const directory = temporaryDirectory();
    const { store } = await openWhole(directory);
    await write(store, entries(1, 2), { shard, term: 1 });
    store.committed(shard, entries(1, 2), () => null);
    await store.close();
    return directory;
  }

  test('makes no directory for a partition at its next start, but for its first record', async () => {
    const directory = await young(SHARD);
    const { store, recovered } = await openWhole(directory);
    expect(recovered).toMatchObject([{ shard: SHARD, entries: entries(1, 2) }]);
    expect(readdirSync(join(directory, 'segments'))).toEqual([]);
    await write(store, [entry(3)]);
    store.committed(SHARD, entries(1, 3), (one) => (one.index === 3 ? describeEntry(one) : null));
    await store.close();
    expect(readdirSync(join(directory, 'segments', String(SHARD)))).toHaveLength(1);
  });

  test('notices that its identity and its journal are gone', async () => {
    const directory = await young(META_SHARD);
    for (const name of ['identity', 'journal']) rmSync(join(directory, name), { recursive: true });
    expect(await openNodeStore(storeOptions(directory))).toMatchObject({
      reason: 'the identity file is missing, but other data is there',
    });
  });
});
