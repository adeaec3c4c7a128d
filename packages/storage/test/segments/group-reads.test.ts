import { truncateSync } from 'node:fs';
import type { Entry } from '@seriatim/raft';
import { expect, onTestFinished, test } from 'vitest';
import { type FileSystem, StorageError } from '../../src/files/ports.ts';
import {
  entries,
  openWhole,
  REPLICA,
  SHARD,
  smallConfig,
  temporaryDirectory,
  write,
} from '../support/fixture.ts';
import { meta } from '../support/reading.ts';
import { flip, inflict } from '../support/replicas.ts';
import { watchedReads } from '../support/watched-reads.ts';

const BYTES_MAX = 256 * 1024;
/** The segment's head, and records of a header, one group and 20 bytes of data. */
const positionOf = (index: number): number => 64 + (index - 1) * 80;
const oddUpTo = (last: number): number[] => Array.from({ length: last / 2 }, (_, at) => 2 * at + 1);

/** Group 1 has the odd entries, with `ownBytes` each, and group 0 has the even ones. */
async function restarted(last: number, ownBytes = 20, otherBytes = 20, wrap = (files: FileSystem) => files) {
  const directory = temporaryDirectory();
  const config = {
    ...smallConfig,
    segmentIndexStrideBytes: 65_536,
    segmentBytes: 2 ** 24,
    journalFileBytes: 2 ** 24,
    journalBytesMax: 2 ** 26,
  };
  const written = entries(1, last, otherBytes).map((entry) =>
    entry.index % 2 === 0 ? entry : { ...entry, data: Buffer.alloc(ownBytes, entry.index) },
  );
  const { store: first } = await openWhole(directory, { config });
  await write(first, written, { term: 1 });
  first.committed(SHARD, written, ({ index }: Entry) => ({
    offset: index - 1,
    count: 1,
    timestamp: index,
    groups: [index % 2],
  }));
  await first.checkpoint(SHARD, REPLICA, meta(last), [Buffer.from('state')]);
  await first.close();
  const { files, reads } = watchedReads('.segment');
  const { store } = await openWhole(directory, { config, files: wrap(files) });
  onTestFinished(() => store.close());
  const read = async (offset = 0, bytesMax = BYTES_MAX, skipsDamage = false) => {
    reads.length = 0;
    const found = await store.segments.readGroup(SHARD, 1, offset, bytesMax, skipsDamage);
    if (found.type !== 'records') throw new Error(found.type);
    for (const { entry } of found.records)
      expect(Buffer.from(entry.data)).toEqual(written[entry.index - 1]?.data);
    return { indexes: found.records.map(({ entry }) => entry.index), nextOffset: found.nextOffset };
  };
  return { directory, store, read, reads };
}

test.each([
  [20, 3],
  [1_000, 10],
])("a group's entries of %i bytes share their reads from disk", async (bytes, readsMax) => {
  const { read, reads } = await restarted(400, bytes);
  expect(await read()).toEqual({ indexes: oddUpTo(400), nextOffset: 400 });
  expect(reads.length).toBeLessThanOrEqual(readsMax);
});

test('a read of one entry reads little more than that entry', async () => {
  const { read, reads } = await restarted(400);
  expect(await read(0, 1)).toEqual({ indexes: [1], nextOffset: 1 });
  expect(reads.map(({ length }) => length)).toEqual([512]);
});

test('a read of one entry does not pass the entries before it one by one', async () => {
  const { read, reads } = await restarted(400);
  expect(await read(300, 1)).toEqual({ indexes: [301], nextOffset: 301 });
  expect(reads).toHaveLength(2);
});

test.each([20, 1_000])('entries of %i bytes that lie far apart are read 4 at a time', async (bytes) => {
  let opens = 0;
  let running = 0;
  let runningMax = 0;
  const counting = (files: FileSystem): FileSystem => ({
    ...files,
    open: async (path, mode) => {
      const file = await files.open(path, mode);
      if (!path.endsWith('.segment')) return file;
      opens++;
      const read = file.read.bind(file);
      file.read = (...range) => {
        runningMax = Math.max(runningMax, ++running);
        return read(...range).finally(() => running--);
      };
      return file;
    },
  });
  const { read, reads } = await restarted(80, bytes, 9_000, counting);
  opens = 0;
  expect(await read()).toEqual({ indexes: oddUpTo(80), nextOffset: 80 });
  // 1, 1, 2, and nine times 4.
  expect([opens, runningMax]).toEqual([12, 4]);
  expect(Math.max(...reads.map(({ length }) => length))).toBeLessThan(3_000);
});

test.each([12_000, 40_000])('entries of %i bytes are not read twice', async (bytes) => {
  const { read, reads } = await restarted(10, bytes);
  expect((await read()).indexes).toEqual(oddUpTo(10));
  expect(reads.reduce((sum, { length }) => sum + length, 0)).toBeLessThan(5 * (bytes + 1_000));
});

test("a damaged entry ends the answer only if it is the group's own", async () => {
  const { directory, read } = await restarted(20);
  const damage = (index: number) => inflict(directory, ([path = '']) => flip(path, positionOf(index) + 70));
  damage(4);
  expect((await read()).indexes).toEqual(oddUpTo(20));
  damage(7);
  expect(await read()).toEqual({ indexes: [1, 3, 5], nextOffset: 5 });
  expect((await read(0, BYTES_MAX, true)).indexes).toEqual(oddUpTo(20).filter((index) => index !== 7));
});

test('a file that ends early gives the entries that it has whole', async () => {
  const { directory, read } = await restarted(20);
  inflict(directory, ([path = '']) => truncateSync(path, positionOf(9) + 70));
  expect(await read()).toEqual({ indexes: [1, 3, 5, 7], nextOffset: 7 });
});

test("an unreadable sector in another group's entry costs one failed read, and is listed for repair", async () => {
  let bad = -1;
  let failures = 0;
  const withBadSector = (files: FileSystem): FileSystem => ({
    ...files,
    open: async (path, mode) => {
      const file = await files.open(path, mode);
      const read = file.read.bind(file);
      file.read = async (position, length, memory) => {
        const isBad = path.endsWith('.segment') && position <= bad && bad < position + length;
        if (!isBad) return read(position, length, memory);
        failures++;
        throw new StorageError('io', 'bad sector');
      };
      return file;
    },
  });
  const { store, read } = await restarted(20, 20, 2_000, withBadSector);
  // The middle of entry 16.
  bad = positionOf(16) + 7 * 1_980 + 1_000;
  expect(await read()).toEqual({ indexes: oddUpTo(20), nextOffset: 20 });
  expect(failures).toBe(1);
  expect(store.statistics().damage.waiting).toBe(1);
});
