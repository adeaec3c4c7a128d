import { expect, it } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { ALL_SEEDS } from '../support/seeds.ts';

/** The sample runs as long with fewer messages, so the balancer has less to measure. */
const MESSAGES_PER_SECOND = ALL_SEEDS ? 40_000 : 8_000;

it('keeps the partitions of whole nodes within 10 % of the mean', { timeout: 900_000 }, async () => {
  const { first, later } = await bundled.simulateBalance(MESSAGES_PER_SECOND);
  const percent = (part: number): string => `${(100 * part).toFixed(1)} %`;
  console.log(`at first ${percent(first)} from the mean, later at most ${percent(Math.max(...later))}`);
  expect(first).toBeGreaterThan(0.1);
  expect(later.filter((one) => one <= 0.1).length).toBeGreaterThanOrEqual(0.99 * later.length);
});
