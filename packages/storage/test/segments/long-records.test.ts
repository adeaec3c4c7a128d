import type { Entry } from '@seriatim/raft';
import { expect, onTestFinished, test } from 'vitest';
import { entries, openWhole, REPLICA, SHARD, temporaryDirectory, write } from '../support/fixture.ts';
import { meta } from '../support/reading.ts';
import { watchedReads } from '../support/watched-reads.ts';

const LOG = entries(1, 3, 300);
const describe = ({ index }: Entry) => ({ offset: (index - 1) * 10, count: 10, timestamp: 1, groups: [1] });

/** Gives a function that reads by offset from a store whose entries are only on disk. */
async function restarted() {
  const directory = temporaryDirectory();
  const { store: first } = await openWhole(directory);
  await write(first, LOG, { term: 1 });
  first.committed(SHARD, LOG, describe);
  await first.checkpoint(SHARD, REPLICA, meta(LOG.length), [Buffer.from('state')]);
  await first.close();
  const { files, reads } = watchedReads('.segment');
  const { store } = await openWhole(directory, { files });
  onTestFinished(() => store.close());
  return async (offset: number, bytesMax: number) => {
    reads.length = 0;
    const found = await store.segments.readByOffset(SHARD, offset, bytesMax);
    const indexes = found.type === 'records' ? found.records.map(({ entry }) => entry.index) : [];
    return `${indexes} from ${reads.length > 0 ? 'disk' : 'memory'}`;
  };
}

test('a reader that takes an entry in parts reads it from disk once', async () => {
  const read = await restarted();
  expect(await read(0, 100)).toBe('1 from disk');
  expect(await read(1, 100)).toBe('1 from memory');
  expect(await read(9, 100)).toBe('1 from memory');
  expect(await read(10, 100)).toBe('2 from disk');
  expect(await read(15, 100)).toBe('2 from memory');
  expect(await read(9, 100)).toBe('1 from disk');
});

test('an entry that fits into its read is not kept', async () => {
  const read = await restarted();
  expect(await read(0, 400)).toBe('1 from disk');
  expect(await read(5, 400)).toBe('1 from disk');
});
