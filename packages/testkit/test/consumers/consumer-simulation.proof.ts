import { describe, expect, it } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';

const SEEDS = seeds(18, 84);
const MESSAGES = 300;

describe('consumers in the simulation', () => {
  it('handle every group in order and to the end, whatever breaks', async () => {
    const totals = {
      acked: 0,
      nacked: 0,
      repeated: 0,
      streamsBroken: 0,
      consumersKilled: 0,
      consumersPaused: 0,
      leaderChanges: 0,
      handOvers: 0,
      leadersCutOff: 0,
      restarts: 0,
      movedGroups: 0,
      deaths: 0,
    };
    for (const seed of SEEDS) {
      const { violations, ...counts } = await bundled.simulateConsumers({ seed, messages: MESSAGES });
      const replay = `npm run simulate -- consumers --seed ${seed} --count 1 --messages ${MESSAGES}`;
      expect(violations, replay).toEqual([]);
      for (const name of Object.keys(totals) as (keyof typeof totals)[]) totals[name] += counts[name];
    }
    expect(totals.acked).toBeGreaterThanOrEqual(SEEDS.length * MESSAGES);
    for (const [name, count] of Object.entries(totals)) expect(count, name).toBeGreaterThan(SEEDS.length / 2);
  }, 600_000);
});
