import { expect, test } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';

test.each(seeds(4, 100))(
  'seed %d: stuck targets hold up nothing else, and get each emit once',
  async (seed) => {
    const { violations, counts } = await bundled.simulateOutbox(seed);
    expect(violations).toEqual([]);
    expect(counts['outages']).toBe(2);
  },
);
