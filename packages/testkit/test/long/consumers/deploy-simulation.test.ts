import { describe, expect, it } from 'vitest';
import { type DeploySimulationOptions, simulateDeploy } from '../../../src/consumers/deploy-simulation.ts';
import { seeds } from '../../support/seeds.ts';

async function expectSmooth(options: DeploySimulationOptions): Promise<void> {
  const report = await simulateDeploy(options);
  expect(report.stored).toBeGreaterThan(2_000);
  expect(report).toMatchObject({
    handled: report.stored,
    handledTwice: 0,
    outOfOrder: 0,
    failuresCounted: 0,
  });
  expect(report.longestWait).toBeLessThan(1_000);
  if (options.leadersChange === true) expect(report.handOvers).toBeGreaterThan(5);
}

describe('a rolling deploy repeats no message and lets no group wait for a second', () => {
  it.each(seeds(2, 6))('with seed %i', (seed) => expectSmooth({ seed }));

  // In the seed that is listed, a worker closes during a hand-over.
  it.each([273106518, ...seeds(3, 6)])('while leaders change, with seed %i', (seed) =>
    expectSmooth({ seed, leadersChange: true }),
  );
});
