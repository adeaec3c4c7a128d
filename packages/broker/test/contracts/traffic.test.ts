import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  compareLoads,
  type PartitionTraffic,
  type PlannedMove,
  planMoves,
} from '../../src/contracts/traffic.ts';

/** Partitions whose groups have these loads; `rest` comes from groups that were not measured. */
const partitions = (loads: readonly (readonly number[])[], rest = 0): readonly PartitionTraffic[] =>
  loads.map((some, partition) => ({
    bytesPerSecond: some.reduce((sum, load) => sum + load, rest),
    messagesPerSecond: 0,
    groups: [...some]
      .sort((left, right) => right - left)
      .map((load, at) => ({ group: `${partition}-${at}`, bytesPerSecond: load, messagesPerSecond: 0 })),
  }));

function after(traffic: readonly PartitionTraffic[], moves: readonly PlannedMove[]): readonly number[] {
  const { loads, groups } = compareLoads(traffic);
  const changed = [...loads];
  for (const { group, from, to } of moves) {
    const load = groups[from]?.find((one) => one.group === group)?.load ?? Number.NaN;
    changed[from] = (changed[from] ?? 0) - load;
    changed[to] = (changed[to] ?? 0) + load;
  }
  return changed;
}

describe('a plan to balance partitions', () => {
  it('moves one large group instead of several small ones', () => {
    const plan = planMoves(compareLoads(partitions([[30, 20, 10, 1], [1]], 100)), 10);
    expect(plan).toEqual([{ group: '0-0', from: 0, to: 1 }]);
  });

  it('leaves pinned groups where they are', () => {
    const compared = compareLoads(partitions([[30, 20, 10, 1], [1]], 100));
    const [move] = planMoves(compared, 10, (group) => group !== '0-0');
    expect(move).toEqual({ group: '0-1', from: 0, to: 1 });
  });

  it('leaves out groups that alone exceed the mean, and moves none of them', () => {
    const compared = compareLoads(
      partitions(
        [
          [900, 10, 10],
          [10, 10],
          [10, 10],
        ],
        100,
      ),
    );
    expect(compared).toMatchObject({ mean: 120, loads: [120, 120, 120] });
    expect(planMoves(compared, 10)).toEqual([]);
  });

  it('is empty if only such groups send, although their rates are rounded', () => {
    const only = (bytesPerSecond: number): PartitionTraffic => ({
      bytesPerSecond: 3_000,
      messagesPerSecond: 0,
      groups: [{ group: `${bytesPerSecond}`, bytesPerSecond, messagesPerSecond: 0 }],
    });
    const idle = { bytesPerSecond: 0, messagesPerSecond: 0, groups: [] };
    const compared = compareLoads([only(3_000 + 1e-9), only(3_000 - 3e-9), idle]);
    expect(compared).toMatchObject({ mean: 0, loads: [0, 0, 0] });
    expect(planMoves(compared, 10)).toEqual([]);
  });

  it.each([
    ['has a partition for itself', 80, 0],
    ['shares its partition', 70, 70],
  ])('does not change its mind about a group near the mean that %s', (_, others, beside) => {
    const small = (sum: number): readonly number[] => new Array<number>(sum / 2).fill(2);
    for (const giant of [77, 78, 79, 80, 81, 82, 83]) {
      const loads = [[giant, ...small(beside)], ...new Array<readonly number[]>(7).fill(small(others))];
      expect(planMoves(compareLoads(partitions(loads)), 100)).toEqual([]);
    }
  });

  it('has the most useful moves if it may not have all', () => {
    const compared = compareLoads(partitions([[30, 20, 10, 1], [], []], 100));
    expect(planMoves(compared, 1)).toEqual(planMoves(compared, 10).slice(0, 1));
  });

  it('is empty without traffic, and for a single partition', () => {
    expect(planMoves(compareLoads(partitions([[], []])), 10)).toEqual([]);
    expect(planMoves(compareLoads(partitions([[5, 4]], 9)), 10)).toEqual([]);
  });

  it('brings partitions closer together, and moves no group twice', () => {
    const load = fc.integer({ min: 1, max: 1_000 });
    fc.assert(
      fc.property(fc.array(fc.array(load, { maxLength: 20 }), { minLength: 1, maxLength: 9 }), (loads) => {
        const traffic = partitions(loads, 10);
        const compared = compareLoads(traffic);
        const moves = planMoves(compared, 1_000);
        const squares = (all: readonly number[]): number =>
          all.reduce((sum, one) => sum + (one - compared.mean) ** 2, 0);
        expect(new Set(moves.map(({ group }) => group)).size).toBe(moves.length);
        if (moves.length > 0) expect(squares(after(traffic, moves))).toBeLessThan(squares(compared.loads));
      }),
    );
  });
});
