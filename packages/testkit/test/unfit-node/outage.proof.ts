import { expect, test } from 'vitest';
import { WORK_KINDS } from '../../src/mixed-load/mixed-load.ts';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';
import { FAULTS, VICTIMS } from './outage.ts';

/** Only one of three nodes has a replica of each partition, and so can gather the leaders. */
const CLUSTERS = [
  ...VICTIMS.map((victim) => ({ nodes: 3, victim })),
  ...VICTIMS.filter((victim) => victim !== 'gathering').map((victim) => ({ nodes: 5, victim })),
];
const OUTAGES = seeds(1, 3).flatMap((seed) =>
  CLUSTERS.flatMap((cluster) => FAULTS.map((fault) => ({ seed, fault, ...cluster }))),
);

test.each(OUTAGES)(
  'seed $seed: no call takes more than 3 s while one of $nodes nodes is $fault: $victim',
  async ({ seed, ...outage }) => {
    const { longest, violations } = await bundled.simulateOutage(seed, outage);
    expect(violations).toEqual([]);
    expect(Object.keys(longest).sort()).toEqual(WORK_KINDS.toSorted());
  },
);
