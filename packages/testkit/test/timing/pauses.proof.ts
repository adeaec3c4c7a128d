import { expect, test } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';

/** Three election timeouts. */
const FROZEN_MILLISECONDS_MAX = 3_000;
const CUT_OFF_MILLISECONDS_MAX = 2_000;
const FULL_DISK_MILLISECONDS_MAX = 3_000;
const NODE_CHANGE_MILLISECONDS_MAX = 1_000;

test.each(seeds(1, 5))('seed %d: a partition without a leader does not hold up the others', async (seed) => {
  // This tells going on from standing still. `npm run soak -- failover` measures the rate itself.
  expect(await bundled.leaderless(seed)).toBeGreaterThan(0.5);
});

test.each(seeds(3, 20))(
  'seed %d: a client that is cut off from a leader soon takes another node',
  async (seed) => {
    const { pauseMilliseconds, leaderChanged } = await bundled.cutOff(seed);
    expect(leaderChanged).toBe(false);
    expect(pauseMilliseconds).toBeLessThan(CUT_OFF_MILLISECONDS_MAX);
  },
);

test.each(seeds(3, 20))('seed %d: a frozen leader is soon replaced', async (seed) => {
  expect(await bundled.frozen(seed)).toBeLessThan(FROZEN_MILLISECONDS_MAX);
});

test.each(seeds(1, 10))('seed %d: one full disk does not hold up the producers', async (seed) => {
  expect(await bundled.oneDiskFull(seed)).toBeLessThan(FULL_DISK_MILLISECONDS_MAX);
});

test.each(seeds(1, 10))('seed %d: no group waits for a second while all nodes are replaced', async (seed) => {
  expect(await bundled.replaceNodes(seed)).toBeLessThan(NODE_CHANGE_MILLISECONDS_MAX);
});
