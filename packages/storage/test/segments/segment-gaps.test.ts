import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Entry, Index, Term } from '@seriatim/raft';
import { describe, expect, test } from 'vitest';
import { ManualClock, REAL_TURNS } from '../../../testkit/test/support/manual-clock.ts';
import { nodeFileSystem } from '../../src/files/node-file-system.ts';
import { defaultStorageConfig } from '../../src/runtime/config.ts';
import { IndexCache } from '../../src/segments/index-cache.ts';
import { readRecords } from '../../src/segments/record-lookup.ts';
import type { Segment } from '../../src/segments/segment.ts';
import { ShardSegments, type ShardSegmentsOptions } from '../../src/segments/shard-segments.ts';
import { describeEntry, entries, SHARD, smallConfig, temporaryDirectory } from '../support/fixture.ts';

const LAST = 60;
/** Offset behind the records of the entries up to `index`. */
const endAt = (index: number): number => index * 2;
const position = { index: LAST as Index, term: 1 as Term };

function optionsFor(directory: string): ShardSegmentsOptions {
  return {
    files: nodeFileSystem(),
    clock: new ManualClock(REAL_TURNS),
    config: { ...defaultStorageConfig, ...smallConfig },
    directory: join(directory, '7'),
    shard: SHARD,
    onFault: (error) => {
      throw error;
    },
    indexCache: new IndexCache(),
    onWritten: () => {},
  };
}

/** Fills segments up to `LAST`, deletes those that `isLost` names, and opens what is left. */
async function withLoss(
  isLost: (segment: Segment, last: Segment) => boolean,
  describe: typeof describeEntry | ((entry: Entry) => ReturnType<typeof describeEntry> | null),
): Promise<ShardSegments> {
  const options = optionsFor(temporaryDirectory());
  const { opened: whole } = await ShardSegments.open(options, { index: 0 as Index, term: 0 as Term });
  for (const entry of entries(1, LAST, 100)) whole.append([entry], describe);
  await whole.sync();
  await whole.close();
  const last = whole.segments.at(-1);
  if (last === undefined) throw new Error('no segment');
  const lost = whole.segments.filter((segment) => isLost(segment, last));
  for (const name of readdirSync(options.directory)) {
    if (lost.some(({ index }) => index.head.first === Number.parseInt(name, 10)))
      rmSync(join(options.directory, name));
  }
  // An image that came without its records does not know the offset behind them.
  return (await ShardSegments.open(options, position, -1)).opened;
}

const gapIn = ({ segments }: ShardSegments): Segment => {
  const gaps = segments.filter(({ index }) => index.isMissing);
  expect(gaps).toHaveLength(1);
  return gaps[0] as Segment;
};

const readFrom = (segments: ShardSegments, type: 'group' | 'offset', offset: number) =>
  readRecords(segments, { type, group: 2, offset, bytesMax: 1_000_000 });

describe('missing segments', () => {
  test('at the end are damage to readers, also when newer records follow', async () => {
    const segments = await withLoss(({ index }) => index.head.first > 20, describeEntry);
    const gap = gapIn(segments);
    const from = endAt(gap.index.head.first - 1);
    expect(await readFrom(segments, 'group', from)).toEqual({ type: 'damaged', segment: gap });
    expect(await readFrom(segments, 'offset', from)).toEqual({ type: 'damaged', segment: gap });
    segments.append(entries(LAST + 1, LAST + 10, 100), describeEntry);
    expect(await readFrom(segments, 'group', from)).toEqual({ type: 'damaged', segment: gap });
    expect(await readFrom(segments, 'group', endAt(LAST))).toMatchObject({ type: 'records' });
    await segments.close();
  });

  test('before entries without records are damage to readers', async () => {
    const describeFirst = (entry: Entry) => (entry.index <= 30 ? describeEntry(entry) : null);
    const isLost = ({ index }: Segment) => index.head.first > 10 && index.head.first <= 30;
    const segments = await withLoss(isLost, describeFirst);
    const gap = gapIn(segments);
    const from = endAt(gap.index.head.first - 1);
    expect(await readFrom(segments, 'group', from)).toEqual({ type: 'damaged', segment: gap });
    // The state knows how far the records go.
    expect(segments.expect(1 as Index, endAt(30))).toBeNull();
    expect(gap.index.endOffset).toBe(endAt(30));
    expect(await readFrom(segments, 'group', from)).toEqual({ type: 'damaged', segment: gap });
    expect(await readFrom(segments, 'group', endAt(30))).toMatchObject({ type: 'records', records: [] });
    await segments.close();
  });

  test('are as old as the records that follow, so that retention by age can pass them', async () => {
    const segments = await withLoss(({ index }) => index.head.first > 20, describeEntry);
    segments.append(entries(LAST + 1, LAST + 10, 100), describeEntry);
    expect(gapIn(segments).index.lastTimestamp).toBe((LAST + 1) * 10);
    await segments.close();
  });
});
