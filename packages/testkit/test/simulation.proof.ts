/** Each seed is 60 simulated seconds with faults. */
import { describe, expect, test } from 'vitest';
import type { SimulationOptions, SimulationResult } from '../src/simulation/simulation.ts';
import { bundled } from './support/bundled.ts';
import { seeds } from './support/seeds.ts';

const BATCH = 25;

describe('every guarantee holds', { timeout: 600_000 }, () => {
  const all = seeds(10, 500);
  for (let from = 0; from < all.length; from += BATCH) {
    const batch = all.slice(from, from + BATCH);
    test(`under faults, with seeds ${batch[0]} to ${batch.at(-1)}`, async () => {
      const sum = await runSeeds(batch);
      // Faults without an effect would prove nothing.
      expect({
        acknowledged: sum(({ acknowledged }) => acknowledged),
        readBack: sum(({ readBack }) => readBack),
        memoryLosses: sum(({ effects }) => effects.memoryLosses),
        repairedSegments: sum(({ effects }) => effects.repairedSegments),
        reusedFiles: sum(({ effects }) => effects.reusedFiles),
        slowWrites: sum(({ effects }) => effects.slowWrites),
        wrongStarts: sum(({ effects }) => effects.wrongStarts),
        refusals: sum(({ effects }) => effects.refusals),
      }).toSatisfy((effects: object) => Object.values(effects).every((count) => count > 0));
    });
  }

  test('while a replica leaves that has the last sound copy of some records', async () => {
    // About one seed in eight has that moment, and any change of timing moves it to other seeds.
    const run = (seed: number) =>
      runSeeds([seed], { damagesLeader: true, nodes: 5 }, ' --damage-leader --nodes 5');
    let hasRepaired = false;
    for (let seed = 7; seed < 200 && !hasRepaired; seed++) {
      const sum = await run(seed);
      hasRepaired =
        sum(({ repairWaits }) => repairWaits) > 0 && sum(({ effects }) => effects.repairedSegments) > 1;
    }
    expect(hasRepaired).toBe(true);
  });

  test('while late votes elect a leader whose term is over', async () => {
    const sum = await runSeeds([884_662_900, 884_663_007, 884_663_188]);
    expect(sum(({ acknowledged }) => acknowledged)).toBeGreaterThan(0);
  });

  test('while the journal has created its next file ahead', async () => {
    const sum = await runSeeds([846_676_902]);
    expect(sum(({ acknowledged }) => acknowledged)).toBeGreaterThan(0);
  });

  test('while a node has a journal that it has set aside', async () => {
    const sum = await runSeeds([766_968_330], { losesStates: true }, ' --lose-states');
    expect(sum(({ effects }) => effects.lostStates)).toBeGreaterThan(0);
  });

  test('while one node loses states of its shards', async () => {
    const some = seeds(10);
    const sum = await runSeeds(some, { losesStates: true }, ' --lose-states');
    expect(sum(({ effects }) => effects.lostStates)).toBeGreaterThan(some.length);
  });

  test('while throttled image transfers are interrupted', async () => {
    const some = [931_400_091, ...seeds(7, 30)];
    const sum = await runSeeds(some, { slowCatchUp: true }, ' --slow-catch-up');
    expect(sum(({ resumedTransfers }) => resumedTransfers)).toBeGreaterThan(some.length / 2);
  });
});

/** Expects no violation. Returns a function that sums a count over all results. */
async function runSeeds(some: readonly number[], options: Partial<SimulationOptions> = {}, flags = '') {
  const results: SimulationResult[] = [];
  for (const seed of some) results.push(await bundled.simulate({ ...options, seed }));
  const violations = results.flatMap(({ seed, violation, simulatedMilliseconds }) => {
    const replay = `npm run simulate -- raft --seed ${seed}${flags}`;
    return violation === null
      ? []
      : `at ${simulatedMilliseconds} ms: ${violation.message}; replay: ${replay}`;
  });
  expect(violations).toEqual([]);
  return (count: (result: SimulationResult) => number): number =>
    results.reduce((total, result) => total + count(result), 0);
}
