import { RefusalError } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { OlderRecords } from '../../../../src/partition/leader/retention/older-records.ts';

const RETENTION = 10_000;

/** One segment whose record N has the time stamp 100 N. Its index knows no age. */
function setUp() {
  const source = {
    offsetAtTime: async (time: number) => Math.ceil(time / 100),
    segments: () => [
      { lastIndex: 50, nextOffset: 50, lastTimestamp: 4_900, bytes: 1, closed: false, endOfOlder: () => -1 },
    ],
  };
  const older = new OlderRecords(source);
  return { source, older, endOfOlder: (time: number) => older.segments()[0]?.endOfOlder(time) };
}

test('a search says nothing about an earlier time', async () => {
  const { older, endOfOlder } = setUp();
  await older.search(1_000);
  expect([999, 1_000, 1_050].map(endOfOlder)).toEqual([-1, 10, 10]);
});

test('a search is due after a hundredth of the retention, unless all records are older', async () => {
  const { older } = setUp();
  await older.search(1_000);
  const needs = [900, 1_099, 1_100, 5_000].map((time) => older.needsSearch(time, RETENTION));
  expect(needs).toEqual([true, false, true, false]);
});

test('a check and a preview search at once if the seek points are only on disk', async () => {
  const { source, older } = setUp();
  await older.search(1_000);
  const segments = source.segments().map((segment) => ({ ...segment, lacksSeekPoints: () => true }));
  source.segments = () => segments;
  expect(older.needsSearch(1_050, RETENTION)).toBe(true);
  const preview = await older.forPreview(1_050, RETENTION, 'upper');
  expect(preview.segments()[0]?.endOfOlder(1_050)).toBe(11);
});

test('a failed search rejects, keeps the last result, and is not repeated at once', async () => {
  const { source, older, endOfOlder } = setUp();
  await older.search(1_000);
  source.offsetAtTime = () => Promise.reject(new RefusalError('NOT_READY', 'too many open files'));
  await expect(older.search(2_000)).rejects.toMatchObject({ code: 'NOT_READY' });
  expect(endOfOlder(2_000)).toBe(10);
  expect(older.needsSearch(2_050, RETENTION)).toBe(false);
});
