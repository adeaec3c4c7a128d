import { expect, test } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';

const ONCE_FAILED = [
  // A replay of a moved group lacks the message that has set a fired timer.
  730_000_030,
  // A kill interrupts a deletion, and a former stay still has ids.
  824_850_875,
];

test.each([...ONCE_FAILED, ...seeds(3, 200)])(
  'seed %d: all features together break no rule, and leave nothing',
  async (seed) => {
    const { violations, counts } = await bundled.simulateOperations(seed);
    expect(violations).toEqual([]);
    expect(counts['messages']).toBeGreaterThan(0);
  },
);
