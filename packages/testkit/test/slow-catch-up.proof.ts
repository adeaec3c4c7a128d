import { expect, test } from 'vitest';
import { simulate } from '../src/simulation/simulation.ts';

const SEEDS = 30;

test('every guarantee holds while throttled image transfers are interrupted', async () => {
  let resumed = 0;
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const { violation, resumedTransfers } = await simulate({ seed, slowCatchUp: true });
    expect(violation, `replay: npm run simulate -- --seed ${seed} --slow-catch-up`).toBeNull();
    resumed += resumedTransfers;
  }
  expect(resumed).toBeGreaterThan(SEEDS / 2);
}, 300_000);
