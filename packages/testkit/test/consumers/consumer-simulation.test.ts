import { describe, expect, it } from 'vitest';
import { simulateConsumers } from '../../src/consumers/consumer-simulation.ts';

const MESSAGES = 300;

describe('consumers in the simulation', () => {
  // These seeds have found bugs: 598 and 12,799 in the product, the others in the simulation.
  it.each([598, 12_799, 20_086, 20_094, 100_672])(
    'hold with seed %i, which once went wrong',
    async (seed) => {
      expect((await simulateConsumers({ seed, messages: MESSAGES })).violations).toEqual([]);
    },
  );

  it('are the same in every run of a seed', async () => {
    const [first, second] = [
      await simulateConsumers({ seed: 7, messages: 100 }),
      await simulateConsumers({ seed: 7, messages: 100 }),
    ];
    expect(second).toEqual(first);
  });
});
