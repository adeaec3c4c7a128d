import { expect, test } from 'vitest';
import { NodeSimulation } from '../../src/nodes/node-simulation.ts';

/** The seeds above 40 have found bugs, in the broker or in this simulation. */
const SEEDS = [...Array.from({ length: 40 }, (_, at) => at + 1), 58, 124, 181, 204, 342, 371, 631];

test.each(SEEDS)('seed %d: nodes join, fail and leave, and every message stays in order', async (seed) => {
  expect(await new NodeSimulation(seed).run()).toEqual([]);
});
