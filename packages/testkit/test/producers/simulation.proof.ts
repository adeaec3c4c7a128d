import { describe, expect, it } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';

const SEEDS = seeds(8, 48);
const ROUNDS = 30;
/** What a seed must reach on average. Otherwise nothing was put to the test. */
const LEAST = {
  duplicates: 20,
  answersCut: 20,
  lateRequests: 20,
  takeovers: 2,
  conflicts: 0.5,
  leaderChanges: 10,
  handOvers: 1,
  leadersCutOff: 3,
  restarts: 3,
  movedGroups: 3,
};

describe('producers whose answers are cut off, under leader changes and restarts', () => {
  it(`store each message once and get its first receipt, in ${SEEDS.length * ROUNDS} rounds`, async () => {
    const results = [];
    for (const seed of SEEDS) {
      const result = await bundled.simulateProducers({ seed, rounds: ROUNDS });
      const replay = `npm run simulate -- producers --seed ${seed} --count 1 --rounds ${ROUNDS}`;
      expect(result.violations.slice(0, 3), replay).toEqual([]);
      results.push(result);
    }
    for (const name of Object.keys(LEAST) as (keyof typeof LEAST)[]) {
      const total = results.reduce((sum, result) => sum + result[name], 0);
      expect(total / SEEDS.length, name).toBeGreaterThan(LEAST[name]);
    }
  }, 600_000);
});
