import { describe, expect, it } from 'vitest';
import { simulateProducers } from '../../../src/producers/producer-simulation.ts';

describe('producers whose answers are cut off, under leader changes and restarts', () => {
  it('store each message once, and are replayed exactly by their seed', async () => {
    const once = await simulateProducers({ seed: 77, rounds: 8 });
    expect(once.violations).toEqual([]);
    expect(await simulateProducers({ seed: 77, rounds: 8 })).toEqual(once);
    expect((await simulateProducers({ seed: 78, rounds: 8 })).trace).not.toBe(once.trace);
  });
});
