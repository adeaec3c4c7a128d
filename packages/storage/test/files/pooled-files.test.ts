import type { ShardId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { describe, expect, test } from 'vitest';
import { fileSystemConformance } from '../../src/conformance/index.ts';
import { readWholeFile } from '../../src/files/file-operations.ts';
import { nodeFileSystem } from '../../src/files/node-file-system.ts';
import { poolFiles } from '../../src/files/pooled-files.ts';
import type { FileSystem, OpenFile } from '../../src/files/ports.ts';
import * as library from '../mistakes/library.ts';
import { Machine } from '../mistakes/machine.ts';
import { describeEntry, entries, REPLICA, temporaryDirectory, write } from '../support/fixture.ts';
import { chunksOf, meta } from '../support/reading.ts';

/** This leaves one descriptor for writes, so each file evicts the one before it. */
const SMALLEST = 5;

const text = (value: string): Uint8Array[] => [Buffer.from(value)];

/** Counts the open files whose path matches. */
function counted(files: FileSystem, pattern: RegExp) {
  const count = { now: 0, most: 0 };
  const watch = async (path: string, opening: Promise<OpenFile>): Promise<OpenFile> => {
    const file = await opening;
    if (!pattern.test(path)) return file;
    count.most = Math.max(count.most, ++count.now);
    const close = file.close.bind(file);
    file.close = () => close().finally(() => count.now--);
    return file;
  };
  const [create, open] = [files.create.bind(files), files.open.bind(files)];
  files.create = (path) => watch(path, create(path));
  files.open = (path, mode) => watch(path, open(path, mode));
  return { files, count };
}

/** A file with unsynced bytes, and a function that makes the pool evict it. */
async function setUp() {
  const machine = new Machine(library);
  const files = poolFiles(machine.files, SMALLEST).segments;
  await machine.wait(files.makeDirectory('d'));
  const file = await machine.wait(files.create('d/a'));
  await machine.wait(files.syncDirectory('d'));
  await machine.wait(file.write(0, text('one')));
  let others = 0;
  const evict = () => machine.wait(files.create(`other-${others++}`));
  const contentOf = async (path: string) =>
    Buffer.from(await machine.wait(readWholeFile(machine.files, path))).toString();
  const codeOf = (call: Promise<unknown>) =>
    machine.wait(
      call.then(
        () => 'done',
        ({ code }) => code,
      ),
    );
  return { machine, files, file, evict, contentOf, codeOf };
}

describe('pooled files', () => {
  fileSystemConformance({ test: (name, run) => void test(name, run) }, async () => ({
    files: poolFiles(nodeFileSystem(), SMALLEST).segments,
    directory: temporaryDirectory(),
  }));
});

describe('an evicted file', () => {
  test('has its bytes on disk after a sync', async () => {
    const { machine, file, evict, contentOf } = await setUp();
    await evict();
    await machine.wait(file.write(3, text('two')));
    await evict();
    await machine.wait(file.sync());
    machine.losePower();
    expect(await contentOf('d/a')).toBe('onetwo');
  });

  test('reports the failure of its eviction at each later write and sync', async () => {
    const { machine, file, evict, codeOf } = await setUp();
    machine.disk.failNext('sync', 1);
    await evict();
    const calls = [file.sync(), file.write(3, text('two')), file.sync(), file.close()];
    expect(await Promise.all(calls.map(codeOf))).toEqual(['io', 'io', 'io', 'done']);
  });

  test('reports that failure when it is closed, if no other call has', async () => {
    const { machine, file, evict, codeOf } = await setUp();
    machine.disk.failNext('sync', 1);
    await evict();
    expect(await codeOf(file.close())).toBe('io');
  });

  test.each([
    ['d/a', 'd/b', 'd/b'],
    ['d', 'e', 'e/a'],
  ])('follows a rename of %s', async (from, to, path) => {
    const { machine, files, file, evict, contentOf } = await setUp();
    await evict();
    await machine.wait(files.rename(from, to));
    await evict();
    await machine.wait(file.write(3, text('two')));
    expect(await contentOf(path)).toBe('onetwo');
  });

  test('never writes into a new file with its old name', async () => {
    const { machine, files, file, evict, contentOf } = await setUp();
    await evict();
    await machine.wait(files.unlink('d/a'));
    await machine.wait(files.create('d/a'));
    await machine.wait(file.write(3, text('two')));
    expect(await contentOf('d/a')).toBe('');
  });
});

test('a failed open costs no descriptor', async () => {
  const { files, codeOf } = await setUp();
  for (const mode of ['read', 'readWrite'] as const) {
    expect(await codeOf(files.open('none', mode))).toBe('notFound');
    expect(await codeOf(files.open('d/a', mode))).toBe('done');
  }
});

test('a store with many shards keeps its limit, and loses nothing when the power fails', async () => {
  const descriptorsMax = 8;
  const shards = Array.from({ length: 40 }, (_, at) => (at + 1) as ShardId);
  const machine = new Machine(library);
  const first = counted(machine.files, /segments|\.image\.new/);
  const { store } = await machine.open({ files: first.files, descriptorsMax });
  const fill = async (shard: ShardId): Promise<void> => {
    await write(store, entries(1, 12), { shard, term: 1 });
    store.committed(shard, entries(1, 12), describeEntry);
    await store.checkpoint(shard, REPLICA, meta(12), chunksOf('state'));
  };
  await machine.wait(Promise.all(shards.map(fill)));
  machine.losePower();

  const second = counted(machine.files, /segments/);
  const reopened = await machine.open({ files: second.files, descriptorsMax });
  const found = await machine.wait(
    Promise.all(shards.map((shard) => reopened.store.read(shard, 1 as Index, 1e6))),
  );
  expect(reopened.warnings).toEqual([]);
  expect(found.map((read) => read.type === 'entries' && read.entries.length)).toEqual(shards.map(() => 12));
  await machine.wait(reopened.store.close());
  expect(Math.max(first.count.most, second.count.most)).toBeLessThanOrEqual(descriptorsMax);
  expect(second.count.now).toBe(0);
});
