import { describe, expect, it } from 'vitest';
import { bundled } from '../support/bundled.ts';

const SEEDS = 60;
const MESSAGES = 300;

describe('consumers in the simulation', () => {
  it('handle every group in order and to the end, whatever breaks', async () => {
    const totals = {
      acked: 0,
      nacked: 0,
      repeated: 0,
      streamsBroken: 0,
      consumersKilled: 0,
      deaths: 0,
      leaderChanges: 0,
      restarts: 0,
    };
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { violations, ...counts } = await bundled.simulateConsumers({ seed, messages: MESSAGES });
      expect(violations, `seed ${seed}`).toEqual([]);
      for (const name of Object.keys(totals) as (keyof typeof totals)[]) totals[name] += counts[name];
    }
    expect(totals.acked).toBeGreaterThanOrEqual(SEEDS * MESSAGES);
    for (const [name, count] of Object.entries(totals)) expect(count, name).toBeGreaterThan(SEEDS / 2);
  }, 120_000);
});
