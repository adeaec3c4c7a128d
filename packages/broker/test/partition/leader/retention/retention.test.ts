import { describe, expect, it } from 'vitest';
import { bytesFrom, decideRetention } from '../../../../src/partition/leader/retention/retention.ts';

/** Each has 100 records, one every 10 ms. */
const segments = [1, 2, 3, 4].map((n) => ({
  lastIndex: n * 10,
  nextOffset: n * 100,
  lastTimestamp: n * 1_000,
  bytes: 50,
  closed: n < 4,
  endOfOlder: (timestamp: number) =>
    timestamp <= (n - 1) * 1_000 ? -1 : Math.min(n * 100, Math.floor((timestamp - 1) / 10)),
}));
const NOTHING = { lowWatermark: 0, firstIndex: 0 };

describe('what retention removes', () => {
  it('is nothing without limits', () => {
    expect(decideRetention(segments, { retentionMs: 0, retentionBytes: 0 }, 1e9)).toEqual(NOTHING);
    expect(decideRetention([], { retentionMs: 1, retentionBytes: 1 }, 1e9)).toEqual(NOTHING);
  });

  it('is every record that is too old, and each closed segment that has no other', () => {
    const limits = { retentionMs: 5_000, retentionBytes: 0 };
    expect(decideRetention(segments, limits, 5_000)).toEqual(NOTHING);
    expect(decideRetention(segments, limits, 5_501)).toEqual({ lowWatermark: 50, firstIndex: 0 });
    expect(decideRetention(segments, limits, 7_001)).toEqual({ lowWatermark: 200, firstIndex: 21 });
    expect(decideRetention(segments, limits, 7_301)).toEqual({ lowWatermark: 230, firstIndex: 21 });
    expect(decideRetention(segments, limits, null)).toEqual(NOTHING);
  });

  it('leaves the segment that is written, but not its old records', () => {
    const bySize = { retentionMs: 0, retentionBytes: 1 };
    expect(decideRetention(segments, bySize, 1e9)).toEqual({ lowWatermark: 300, firstIndex: 31 });
    const byAge = { retentionMs: 1, retentionBytes: 0 };
    expect(decideRetention(segments, byAge, 1e9)).toEqual({ lowWatermark: 400, firstIndex: 31 });
  });

  it('leaves what a subscription still needs', () => {
    const limits = { retentionMs: 1, retentionBytes: 0 };
    const at = (neededFrom: number) => {
      const cut = decideRetention(segments, limits, 1e9, neededFrom);
      return [cut.lowWatermark, cut.firstIndex];
    };
    expect([at(99), at(100), at(299), at(1e9)]).toEqual([
      [99, 0],
      [100, 11],
      [299, 21],
      [400, 31],
    ]);
  });

  it('keeps at least the bytes of the limit', () => {
    const at = (retentionBytes: number) =>
      decideRetention(segments, { retentionMs: 0, retentionBytes }, null)?.lowWatermark;
    expect([at(50), at(51), at(100), at(150), at(151), at(1_000)]).toEqual([300, 200, 200, 100, 0, 0]);
  });
});

it('the bytes from a record on are a part of its segment, within the bounds of the index', () => {
  const common = { lastIndex: 0, lastTimestamp: 0, closed: true, endOfOlder: () => -1 };
  const first = { ...common, firstOffset: 100, nextOffset: 200, bytes: 400, savedBytes: 600 };
  const rest = [
    { ...common, nextOffset: 200, bytes: 5 },
    { ...common, nextOffset: 210, bytes: 70 },
  ];
  const from = (offset: number): number => bytesFrom([first, ...rest], offset);
  expect([0, 100, 150, 200, 205, 210].map(from)).toEqual([1_075, 1_075, 575, 70, 35, 0]);
  expect(bytesFrom([{ ...first, partFrom: () => [0, 0.125] }], 150)).toBe(125);
  expect(bytesFrom([{ ...first, partFrom: () => [0.75, 1] }], 150)).toBe(750);
});
