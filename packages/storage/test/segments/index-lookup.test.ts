import { rmSync } from 'node:fs';
import type { Entry, Index } from '@seriatim/raft';
import { expect, onTestFinished, test } from 'vitest';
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
import { flip, inflict, links } from '../support/replicas.ts';
import { watchedReads } from '../support/watched-reads.ts';

const LAST = 80;
/** Each entry has all even groups. Two entries fill a segment. */
const GROUPS = Array.from({ length: 3_000 }, (_, at) => 2 * at);
const offsetOf = (index: number): number => (index - 1) * GROUPS.length;
const describe = ({ index }: Entry) => ({
  offset: offsetOf(index),
  count: GROUPS.length,
  timestamp: index,
  groups: GROUPS,
});

async function restarted(last = LAST) {
  const directory = temporaryDirectory();
  const config = { ...smallConfig, segmentBytes: 20_000 };
  const { store: first } = await openWhole(directory, { config });
  await write(first, entries(1, last), { term: 1 });
  first.committed(SHARD, entries(1, last), describe);
  await first.checkpoint(SHARD, REPLICA, meta(last), [Buffer.from('state')]);
  await first.close();
  const { files, reads } = watchedReads('.index');
  const { store } = await openWhole(directory, { config, files });
  onTestFinished(() => store.close());
  const indexBytesOf = async (work: () => Promise<unknown>): Promise<number> => {
    reads.length = 0;
    await work();
    return reads.reduce((sum, { length }) => sum + length, 0);
  };
  return { directory, store, segments: store.segments, indexBytesOf };
}

test('seek points come from the index file once, and then serve retention too', async () => {
  const { segments, indexBytesOf } = await restarted(4);
  const read = () => segments.offsetAtTime(SHARD, 2);
  const lacking = () => [1, 2, 3].filter((time) => segments.segments(SHARD)[0]?.lacksSeekPoints(time));
  expect(lacking()).toEqual([2]);
  expect(await indexBytesOf(read)).toBeGreaterThan(0);
  expect(lacking()).toEqual([]);
  expect(await indexBytesOf(read)).toBe(0);
  expect(segments.segments(SHARD)[0]?.endOfOlder(2)).toBe(offsetOf(2));
});

test('one answer searches 32 segments, with one block of each index that it knows', async () => {
  const { segments, indexBytesOf } = await restarted();
  const read = (offset = 0) => segments.readGroup(SHARD, 1_001, offset, 1);
  expect(await read()).toMatchObject({ records: [], nextOffset: offsetOf(65) });
  expect(await read(offsetOf(65))).toMatchObject({ records: [], nextOffset: offsetOf(LAST + 1) });
  expect(await indexBytesOf(read)).toBe(32 * 4_096);
  expect(await indexBytesOf(() => segments.readGroup(SHARD, 1_001, 0, 1, false, 100))).toBe(4_096);
  expect(await indexBytesOf(() => segments.readGroup(SHARD, 9_000, 0, 1))).toBe(0);
});

test("a group's read of one offset needs no group index", async () => {
  const { segments, indexBytesOf } = await restarted(4);
  const read = () => segments.readGroup(SHARD, 0, offsetOf(2), 1, false, offsetOf(2) + 1);
  expect(await indexBytesOf(read)).toBeLessThan(500);
  expect(await read()).toMatchObject({ records: [{ entry: { index: 2 } }] });
});

test.each([
  ['damaged', (path: string) => flip(path, 138)],
  ['missing', (path: string) => rmSync(path)],
])('the only replica reads on with %s seek points, and builds them again', async (_, damage) => {
  const { directory, store, segments } = await restarted(4);
  const events: string[] = [];
  store.connectReplicas(links(), (event) => events.push(event));
  inflict(directory, (_segments, [first = '']) => damage(first));
  expect(await segments.readEntries(SHARD, 2 as Index, 1)).toMatchObject({
    records: [{ entry: { index: 2 } }],
  });
  await expect.poll(() => events.join()).toContain('built again');
});
