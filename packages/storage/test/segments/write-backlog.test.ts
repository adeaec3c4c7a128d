import type { Index } from '@seriatim/raft';
import { expect, test } from 'vitest';
import * as library from '../mistakes/library.ts';
import { Machine } from '../mistakes/machine.ts';
import { describeEntry, entries, SHARD, smallConfig, write } from '../support/fixture.ts';

const ENTRY_BYTES = 600;
const ENTRIES = 20;

/** Commits entries one by one, while the segment file can't be created until `release`. */
async function setUp(segmentBacklogBytesMax: number) {
  const machine = new Machine(library);
  const { files } = machine;
  let release = (): void => {};
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  const count = { durable: 0, segmentWrites: 0 };
  const create = files.create.bind(files);
  files.create = async (path) => {
    if (!path.endsWith('.segment')) return create(path);
    await released;
    const file = await create(path);
    const writeParts = file.write.bind(file);
    file.write = (position, parts) => writeParts(position, parts).finally(() => count.segmentWrites++);
    return file;
  };
  const config = { ...smallConfig, segmentBytes: 1e6, segmentBacklogBytesMax };
  const { store } = await machine.open({ files, config });
  const fill = async (): Promise<void> => {
    for (const entry of entries(1, ENTRIES, ENTRY_BYTES)) {
      await write(store, [entry], { term: 1 });
      store.committed(SHARD, [entry], describeEntry);
      count.durable++;
    }
  };
  const filled = fill();
  await machine.run(2_000);
  const finish = async (): Promise<void> => {
    release();
    await machine.wait(filled);
    await machine.run(2_000);
    const read = await machine.wait(store.read(SHARD, 1 as Index, 1e6));
    const texts = read.type === 'entries' && read.entries.map(({ data }) => Buffer.from(data).toString());
    expect(texts).toEqual(entries(1, ENTRIES, ENTRY_BYTES).map(({ data }) => data.toString()));
  };
  return { count, finish };
}

test('the journal waits while too many bytes wait for segment files', async () => {
  const { count, finish } = await setUp(5 * ENTRY_BYTES);
  expect(count.durable).toBe(5);
  await finish();
});

test('pieces that wait for their file are written together', async () => {
  const { count, finish } = await setUp(1e6);
  expect(count.durable).toBe(ENTRIES);
  await finish();
  // The head, the first piece, and all others.
  expect(count.segmentWrites).toBe(3);
});
