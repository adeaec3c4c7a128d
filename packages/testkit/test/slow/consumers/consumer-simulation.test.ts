import { describe, expect, it } from 'vitest';
import { simulateConsumers } from '../../../src/consumers/consumer-simulation.ts';

describe('consumers in the simulation', () => {
  it('handle every group in order, and are replayed exactly by their seed', async () => {
    const [first, second] = [
      await simulateConsumers({ seed: 7, messages: 100 }),
      await simulateConsumers({ seed: 7, messages: 100 }),
    ];
    expect(first.violations).toEqual([]);
    expect(second).toEqual(first);
  });
});
