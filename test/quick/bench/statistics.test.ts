import { expect, it } from 'vitest';
import { mean, median, percentile } from '../../../bench/support/statistics.ts';

it('a percentile is the value at the nearest rank', () => {
  const values = Array.from({ length: 200 }, (_, at) => 200 - at);
  expect([0, 50, 99, 100].map((percent) => percentile(values, percent))).toEqual([1, 100, 198, 200]);
  expect(values[0]).toBe(200);
});

it('the median of an even number of values lies between the middle ones', () => {
  expect([median([7]), median([10, 2, 9]), median([10, 1, 2, 9])]).toEqual([7, 9, 5.5]);
});

it('no values give no figure', () => {
  expect([percentile([], 99), median([]), mean([])]).toEqual([Number.NaN, Number.NaN, Number.NaN]);
});
