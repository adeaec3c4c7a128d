import { expect, it } from 'vitest';
import { gauge } from '../../src/node/metrics/pulled-metrics.ts';

it('leaves out a gauge while its value is not known', async () => {
  const values = [null, 0, null];
  const metric = gauge('level', 'A level.', () => values.shift() ?? null);
  const scrape = async (): Promise<number[]> => (await metric.get()).values.map(({ value }) => value);
  expect([await scrape(), await scrape(), await scrape()]).toEqual([[], [0], []]);
});
