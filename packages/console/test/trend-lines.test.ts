import { expect, test } from 'vitest';
import { lineOf } from '../src/trend-lines.ts';

test('a line tells exact figures from lower bounds, and has a gap where nothing is known', () => {
  const point = (timeMs: number, failures: number, partial: boolean) => ({
    timeMs,
    partial,
    failures,
    unsettled: 0,
    stored: 0,
    settled: 0,
  });
  const points = [point(10, 0, false), point(20, 5, true), point(30, 0, true), point(50, 7, false)];
  expect(lineOf({ intervalMs: 10, points }, ({ failures }) => failures)).toEqual({
    exact: [0, null, null, null, 7],
    atLeast: [0, 5, null, null, 7],
  });
});
