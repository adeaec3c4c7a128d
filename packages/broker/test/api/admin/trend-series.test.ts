import { expect, test } from 'vitest';
import { emptySample, SLOTS_MAX, TrendSeries } from '../../../src/api/admin/trend-series.ts';

test('keeps one hour of a busy subscription, and one row once it has been idle for an hour', () => {
  const series = new TrendSeries();
  for (let slot = 1; slot <= 500; slot++) series.add(slot, { ...emptySample(), stored: slot });
  expect(series.bytes).toBe(32 * SLOTS_MAX);
  for (let slot = 501; slot <= 500 + SLOTS_MAX; slot++) series.add(slot, emptySample());
  expect(series.bytes).toBe(32);
});
