import { expect, test } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';

// With the first three seeds, the group that must stay awake once went to sleep.
test.each([1_045_535_162, 496_716_180, 496_716_199, ...seeds(1, 100)])(
  'seed %d: stuck targets hold up nothing else, and get each emit once',
  async (seed) => {
    const { violations, counts } = await bundled.simulateOutbox(seed);
    expect(violations).toEqual([]);
    expect(counts['outages']).toBe(2);
  },
);
