import { expect, test } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';

/** These seeds have found bugs, in the broker or in this simulation. */
const ONCE_FAILED = [58, 124, 181, 204, 342, 371, 631, 785663046, 307366452];
const SEEDS = [...ONCE_FAILED, ...seeds(1, 40)];

test.each(SEEDS)('seed %d: nodes join, fail and leave, and every message stays in order', async (seed) => {
  expect(await new bundled.NodeSimulation(seed).run()).toEqual([]);
});
