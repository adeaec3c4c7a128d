import { expect, test } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';

/** The seeds above 40 have found bugs, in the broker or in this simulation. */
const SEEDS = [...seeds(15, 40), 58, 124, 181, 204, 342, 371, 631];

test.each(SEEDS)('seed %d: nodes join, fail and leave, and every message stays in order', async (seed) => {
  expect(await new bundled.NodeSimulation(seed).run()).toEqual([]);
});
