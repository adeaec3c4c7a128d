import { describe, expect, it } from 'vitest';
import { type DeploySimulationOptions, simulateDeploy } from '../../src/consumers/deploy-simulation.ts';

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
}

describe('a rolling deploy repeats no message and lets no group wait for a second', () => {
  it.each([1, 2, 3, 4, 5, 6])('with seed %i', (seed) => expectSmooth({ seed }));

  // With these seeds, workers reach the new leader just before it leads.
  it.each([4, 8, 13, 23, 25, 42])('while leaders change, with seed %i', (seed) =>
    expectSmooth({ seed, leadersChange: true }),
  );
});
