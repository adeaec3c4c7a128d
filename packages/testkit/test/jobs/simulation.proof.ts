import { expect, test } from 'vitest';
import { bundled } from '../support/bundled.ts';
import { seeds } from '../support/seeds.ts';

test.each([
  ['killer', 20, ['deaths', 'suspects', 'moves', 'leaderChanges']],
  ['closing', 6, ['closes', 'suspects', 'moves', 'leaderChanges']],
  ['cancel', 14, ['cancelled', 'abortsIgnored', 'moves', 'leaderChanges']],
] as const)(
  'jobs break no rule in the scenario "%s"',
  async (scenario, known, facts) => {
    const results = [];
    for (const seed of seeds(known, 5 * known)) {
      const result = await bundled.simulateJobs(seed, [scenario]);
      const replay = `npm run simulate -- jobs --seed ${seed} --count 1 --actions ${scenario}`;
      expect(result.violations, replay).toEqual([]);
      results.push(result);
    }
    for (const fact of facts)
      expect(Math.max(...results.map((result) => result[fact])), fact).toBeGreaterThan(0);
  },
  600_000,
);
