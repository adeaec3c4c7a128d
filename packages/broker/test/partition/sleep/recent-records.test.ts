import { expect, it } from 'vitest';
import { ManualClock } from '../../../../testkit/test/support/manual-clock.ts';
import { RecentRecords } from '../../../src/partition/sleep/recent-records.ts';
import type { PartitionContext } from '../../../src/partition/state/partition-context.ts';
import type { SleepRecord } from '../../../src/partition/state/sleep-record.ts';

const KIB = 1024;
const range = (length: number): number[] => Array.from({ length }, (_, at) => at);

/** Searches for these groups in turn. Returns those whose results are kept. */
function keptOf(groups: readonly number[], recordBytes: number): number[] {
  const recent = new RecentRecords({ clock: new ManualClock(), state: {} } as unknown as PartitionContext);
  const record = { start: 0, end: recordBytes } as SleepRecord;
  for (const group of groups) recent.add([Buffer.from(`${group}`)], [[record]], false);
  return [...new Set(groups)].filter((group) => recent.of(Buffer.from(`${group}`)) !== undefined);
}

it('keeps the results for many small groups', () => {
  expect(keptOf(range(2_000), 200)).toHaveLength(2_000);
});

it('keeps only the newest results for groups with large states', () => {
  const kept = keptOf(range(2_000), 64 * KIB);
  expect(kept.length).toBeLessThanOrEqual(16);
  expect(kept.slice(-8)).toEqual(range(2_000).slice(-8));
});

it('keeps the newest result, however large it is', () => {
  expect(keptOf([1, 2], 4_096 * KIB)).toEqual([2]);
});

it('counts a repeated result once', () => {
  expect(keptOf([1, ...range(100).fill(2)], 64 * KIB)).toEqual([1, 2]);
});
