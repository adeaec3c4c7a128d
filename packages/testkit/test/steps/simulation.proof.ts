import { expect, test } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';

const ONCE_FAILED = [
  // An operator reads the state of a parked group before its last steps are committed.
  830_000_001,
];

test.each([...ONCE_FAILED, ...seeds(3, 200)])(
  'seed %d: the accounts equal a replay of their messages',
  async (seed) => {
    const { violations, counts } = await bundled.simulateSteps(seed);
    expect(violations).toEqual([]);
    expect(counts['steps']).toBeGreaterThan(0);
  },
);
