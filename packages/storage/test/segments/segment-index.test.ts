import type { EntryDescription } from '@seriatim/multiraft';
import type { Index, Term } from '@seriatim/raft';
import { describe, expect, it } from 'vitest';
import { SLICE_POSTINGS } from '../../src/segments/group-index.ts';
import { GroupOutline } from '../../src/segments/group-outline.ts';
import { bytesBeforeGroups, groupsIn, SegmentIndex } from '../../src/segments/segment-index.ts';
import { entry, SHARD } from '../support/fixture.ts';

const HEAD = { shard: SHARD, first: 1 as Index, previousTerm: 0 as Term };

/** An index of one entry for each list of groups, 100 bytes each. */
function indexOf(groupsOfEntries: readonly (readonly number[])[]): SegmentIndex {
  const index = new SegmentIndex(HEAD, 1_000);
  groupsOfEntries.forEach((groups, number) => {
    const description: EntryDescription = { offset: number, count: groups.length, timestamp: 0, groups };
    index.add({ entry: entry(number + 1), description }, index.bytes + 100);
  });
  return index;
}

const fileOf = async (index: SegmentIndex, pause = async () => {}): Promise<Uint8Array> =>
  Buffer.concat(await index.encode(pause));

/** `later` is the file at the time of the search. */
async function positionsIn(file: Uint8Array, group: number, later = file): Promise<number[] | null> {
  const groups = groupsIn(file, HEAD);
  if (groups === null) return null;
  const outline = await GroupOutline.of(groups, bytesBeforeGroups(file), async () => {});
  return outline.positionsOf(group, async (at, length) => later.subarray(at, at + length));
}

describe('the group index of a closed segment', () => {
  it.each([
    ['few groups', [5, 0, 7, 65_535]],
    ['groups that differ in their upper bits only', [1, 0x1_0001, 0x2_0001, 0x8000_0001, 0xffff_0001]],
    ['the highest numbers', [0xffff_ffff, 0xffff_fffe, 0xffff, 0x1_0000, 0]],
  ])('gives the positions that the growing one gave: %s', async (_, groups) => {
    const entriesOf = Array.from({ length: 300 }, (_, number) =>
      groups.filter((_, place) => (number * 7) % (place + 2) === 0),
    );
    const index = indexOf(entriesOf);
    const file = await fileOf(index);
    for (const group of groups) {
      const positions = index.positionsOfGroup(group);
      expect(positions.length, `${group}`).toBeGreaterThan(0);
      expect(await positionsIn(file, group), `${group}`).toEqual(positions);
    }
    expect(await positionsIn(file, 3)).toEqual([]);
  });

  it('has nothing when no entry had records', async () => {
    const file = await fileOf(indexOf([[], []]));
    expect(await positionsIn(file, 0)).toEqual([]);
  });

  it('is refused when a byte of it changed', async () => {
    const file = await fileOf(indexOf([[1, 2], [2]]));
    const damaged = Uint8Array.from(file);
    damaged[file.length - 10] = (damaged[file.length - 10] ?? 0) ^ 1;
    expect(await positionsIn(damaged, 2)).toBeNull();
  });

  it('finds every group in an index of many blocks, and none between them', async () => {
    const index = indexOf(Array.from({ length: 1_500 }, (_, at) => [1, 4 + 2 * (at % 1_100)]));
    const file = await fileOf(index);
    for (let group = 0; group < 2_210; group++)
      expect(await positionsIn(file, group)).toEqual(index.positionsOfGroup(group));
  });

  it('is refused when a byte changes after its outline was made', async () => {
    const file = await fileOf(indexOf([[1, 2], [2]]));
    for (let at = bytesBeforeGroups(file) + 4; at < file.length - 4; at++) {
      const later = Uint8Array.from(file, (byte, place) => (place === at ? byte ^ 1 : byte));
      expect(await positionsIn(file, 2, later)).toBeNull();
    }
  });

  it('is built in steps of a bounded size, with a pause behind each', async () => {
    const rows = SLICE_POSTINGS * 3 + 1;
    const index = indexOf(Array.from({ length: rows }, (_, number) => [number * 99_991]));
    let pauses = 0;
    await fileOf(index, async () => {
      pauses++;
    });
    // Counting, two passes of the sort, distinct groups, writing: each in four steps; then the
    // checksum.
    expect(pauses).toBeGreaterThanOrEqual(5 * 4 + 1);
  });
});

describe('the records of a segment that are older than a time', () => {
  const index = new SegmentIndex(HEAD, 1_000);
  for (let number = 0; number < 100; number++) {
    const description = { offset: 50 + number * 2, count: 2, timestamp: 1_000 + number, groups: [] };
    index.add({ entry: entry(number + 1), description }, index.bytes + 100);
  }

  it('end at most a stride too early, and never too late', () => {
    for (let timestamp = 990; timestamp < 1_120; timestamp++) {
      const end = index.endOfOlder(timestamp);
      const exact = 50 + Math.min(100, Math.max(0, timestamp - 1_000)) * 2;
      expect(end).toBeLessThanOrEqual(exact);
      expect(Math.max(end, 50)).toBeGreaterThanOrEqual(exact - 2 * 11);
    }
    expect(index.endOfOlder(1_100)).toBe(250);
  });

  it('are none where there is no record', () => {
    expect(indexOf([]).endOfOlder(1e15)).toBe(-1);
  });
});

it('keeps what compression saves, and the released version of the file if that is nothing', async () => {
  const index = indexOf([[1]]);
  expect((await fileOf(index))[4]).toBe(1);
  const description = { offset: 1, count: 1, timestamp: 0, groups: [2], plainBytes: 1_040 };
  index.add({ entry: entry(2), description }, index.bytes + 100);
  const file = await fileOf(index);
  expect(SegmentIndex.decode(file.subarray(0, bytesBeforeGroups(file)), SHARD)?.savedBytes).toBe(1_000);
  expect(await positionsIn(file, 2)).toEqual([164]);
});
