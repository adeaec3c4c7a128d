/** A start with more entries in the journal than it may hold in memory. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ShardId } from '@seriatim/multiraft';
import type { Entry } from '@seriatim/raft';
import { expect, onTestFinished, test, vi } from 'vitest';
import { nodeFileSystem } from '../../src/files/node-file-system.ts';
import type { NodeStore } from '../../src/node-store.ts';
import type { OpenedNodeStore } from '../../src/open-node-store.ts';
import {
  describeEntry,
  entries,
  openWhole,
  REPLICA,
  SHARD,
  smallConfig,
  temporaryDirectory,
  write,
} from '../support/fixture.ts';
import { chunksOf, indexes, meta, readAll } from '../support/reading.ts';

const OTHER = 8 as ShardId;
const LOG = [...entries(1, 20, 700), ...entries(21, 40, 600, 2)];
const config = { ...smallConfig, journalBytesMax: 1_000_000, replayBytesMax: 2_000 };

/** The image is at 15, and the commit index at 37. A second term has replaced some entries. */
async function stored(more: (store: NodeStore) => Promise<void> = async () => {}): Promise<string> {
  const directory = temporaryDirectory();
  const { store } = await openWhole(directory, { config });
  for (const entry of [...entries(1, 25, 700), ...LOG.slice(20)]) await write(store, [entry], { term: 2 });
  store.committed(SHARD, LOG.slice(0, 15), describeEntry);
  await store.checkpoint(SHARD, REPLICA, meta(15), chunksOf('state'));
  store.committed(SHARD, LOG.slice(15, 37), describeEntry);
  await write(store, entries(1, 3), { shard: OTHER, term: 1 });
  await more(store);
  await store.close();
  return directory;
}

async function reopen(directory: string, onFault = vi.fn()): Promise<OpenedNodeStore> {
  const opened = await openWhole(directory, { config, onFault });
  onTestFinished(() => opened.store.close());
  return opened;
}

async function applyAll({ store, recovered }: OpenedNodeStore): Promise<(readonly Entry[])[]> {
  const pieces = [];
  for await (const piece of recovered[0]?.unread ?? []) {
    store.committed(SHARD, piece, describeEntry);
    pieces.push(piece);
  }
  return pieces;
}

test('only uncommitted entries are in memory, and the log goes on after the others', async () => {
  const opened = await reopen(await stored());
  const { store, recovered } = opened;
  expect(recovered.map((found) => found.entries)).toEqual([LOG.slice(37), entries(1, 3)]);
  expect(recovered.map((found) => found.commit)).toEqual([37, 0]);
  expect((await applyAll(opened)).flat()).toEqual(LOG.slice(15, 37));
  expect(store.checkpointDue(SHARD)).toBe(true);
  await write(store, entries(40, 42, 20, 3), { term: 3 });
  expect(await readAll(store, 1)).toEqual(indexes(entries(1, 42)));
});

test('a start that applies nothing leaves all entries for the next one', async () => {
  const directory = await stored();
  await (await openWhole(directory, { config })).store.close();
  expect((await applyAll(await reopen(directory))).flat()).toEqual(LOG.slice(15, 37));
});

/** Another shard fills the journal many times, while the first one applies nothing. */
async function outlast(
  directory: string,
  attempt: (pieces: AsyncIterator<unknown>) => Promise<unknown> = async () => {},
  segmentBacklogBytesMax = 1_000_000,
) {
  const opened = await openWhole(directory, {
    config: { ...config, journalBytesMax: 60_000, segmentBacklogBytesMax },
  });
  const { store, recovered } = opened;
  const unread = recovered[0]?.unread;
  if (unread === undefined) throw new Error('the start has read all entries');
  await attempt(unread[Symbol.asyncIterator]());
  store.committed(OTHER, entries(1, 3), describeEntry);
  for (const entry of entries(4, 43, 8_000)) {
    await write(store, [entry], { shard: OTHER });
    store.committed(OTHER, [entry], describeEntry);
    if (entry.index % 4 === 3) await store.checkpoint(OTHER, REPLICA, meta(entry.index), chunksOf('state'));
  }
  return { ...opened, hasShrunk: store.statistics().journalFileBytes < 40 * 8_000 };
}

test('the journal shrinks beside a replica that does not open, and it can open later', async () => {
  const opened = await outlast(await stored());
  onTestFinished(() => opened.store.close());
  expect(opened.hasShrunk).toBe(true);
  expect((await applyAll(opened)).flat()).toEqual(LOG.slice(15, 37));
  expect(await readAll(opened.store, 1)).toEqual(indexes(LOG));
});

test('the journal shrinks beside a replica that fails at its first entry, and keeps its log', async () => {
  const directory = await stored();
  const { store, hasShrunk } = await outlast(directory, (pieces) =>
    pieces.next().then(() => pieces.return?.()),
  );
  await store.close();
  expect(hasShrunk).toBe(true);
  const opened = await reopen(directory);
  expect([...(await applyAll(opened)), opened.recovered[0]?.entries].flat()).toEqual(LOG.slice(15));
});

test('the journal keeps the files that a replica is reading', async () => {
  const { store, hasShrunk } = await outlast(await stored(), (pieces) => pieces.next());
  await store.close();
  expect(hasShrunk).toBe(false);
});

test('the journal keeps the files whose entries are too large for memory', async () => {
  const { store, hasShrunk } = await outlast(await stored(), undefined, 12_000);
  await store.close();
  expect(hasShrunk).toBe(false);
});

test('the entries of one large frame come in pieces', async () => {
  const large = entries(41, 46, 600_000, 2);
  const directory = await stored(async (store) => {
    await write(store, large);
    store.committed(SHARD, [...LOG, ...large], describeEntry);
    await write(store, [], { term: 3 });
  });
  const pieces = await applyAll(await reopen(directory));
  expect(pieces.slice(-3).map((piece) => indexes(piece).join())).toEqual(['41,42', '43,44', '45,46']);
});

test('after the loss of the image, the entries follow those of the segments', async () => {
  const directory = await stored();
  rmSync(join(directory, 'images'), { recursive: true });
  const [found] = (await reopen(directory)).recovered;
  expect([found?.unread, indexes(found?.entries ?? [])]).toEqual([undefined, indexes(LOG)]);
});

test('an image that contradicts the entries replaces them', async () => {
  const directory = await stored((store) => store.receiveImage(SHARD, REPLICA, meta(38, 3)).complete());
  const [found] = (await reopen(directory)).recovered;
  expect([found?.unread, found?.entries, found?.commit]).toEqual([undefined, [], 38]);
});

test('an entry that is damaged after the first reading is a fault', async () => {
  const directory = await stored();
  const onFault = vi.fn();
  const opened = await reopen(directory, onFault);
  for (const name of readdirSync(join(directory, 'journal')).filter((one) => one.endsWith('.journal'))) {
    const path = join(directory, 'journal', name);
    writeFileSync(path, readFileSync(path, 'latin1').replace('30/2;', '30/9;'), 'latin1');
  }
  await expect(applyAll(opened)).rejects.toThrow('is damaged');
  await expect.poll(() => onFault.mock.calls.length).toBe(1);
});

test.each([
  { freeBytes: 70_000, fits: false },
  { freeBytes: 90_000, fits: true },
])('other files leave space for the replay and the next image: %o', async ({ freeBytes, fits }) => {
  // The 15 kB of entries above this image go to the segments, and may go to the next image.
  const image = [Buffer.alloc(50_000)];
  const directory = await stored((store) => store.checkpoint(SHARD, REPLICA, meta(16), image));
  const files = { ...nodeFileSystem(), freeBytes: async () => freeBytes };
  const { store } = await openWhole(directory, { config, files });
  onTestFinished(() => store.close());
  expect(store.claimSpace(512)).toBe(fits);
});
