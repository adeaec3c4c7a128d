import { expect, test } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';

const DISTURBANCES = ['move', 'sleep', 'reset', 'handOver', 'kill', 'powerCut'];

async function countsOf(
  seed: number,
  actions?: readonly string[],
): Promise<Readonly<Record<string, number>>> {
  const { violations, counts } = await bundled.simulateRetention(seed, actions);
  expect(violations).toEqual([]);
  return counts;
}

test.each([[[]], [DISTURBANCES]])(
  'a worker that was down for three retention periods gets all messages, amid %j',
  async (disturbances) => {
    expect(await countsOf(1, ['outage', ...disturbances])).toMatchObject({ arrived: 1_000 });
  },
);

test.each([[[]], [DISTURBANCES]])(
  'a parked group stops sends near the size limit until its repair, amid %j',
  async (disturbances) => {
    expect((await countsOf(1, ['limit', ...disturbances]))['refusals']).toBeGreaterThan(0);
  },
);

test.each([[[]], [DISTURBANCES]])('with expireAfter, lost is exact, amid %j', async (disturbances) => {
  const counts = await countsOf(1, ['expiry', ...disturbances]);
  expect(counts['lost']).toBeGreaterThan(0);
  expect(counts['lostExactly']).toBe(counts['lost']);
});

test.each(seeds(3, 150))('seed %d: retention keeps its promises amid random disturbances', async (seed) => {
  expect((await countsOf(seed))['virtualSeconds']).toBeGreaterThan(0);
});
