import { expect, test } from 'vitest';
import { WORK_KINDS } from '../../src/mixed-load/mixed-load.ts';
import { bundled } from '../support/bundled.ts';
import { FAULTS } from './outage.ts';

test.each(FAULTS.flatMap((fault) => (['meta', 'other'] as const).map((victim) => ({ fault, victim }))))(
  'no call takes more than 3 s while a node is $fault: $victim',
  async (outage) => {
    const { longest, violations } = await bundled.simulateOutage(1, { ...outage, nodes: 3 });
    expect(violations).toEqual([]);
    expect(Object.keys(longest).sort()).toEqual(WORK_KINDS.toSorted());
  },
);
