/** Fifty workers are replaced while messages arrive. */
import { afterAll, beforeAll, expect, it, onTestFailed } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { RollingDeploy } from '../../support/rolling-deploy.ts';

let cluster: ProcessCluster;
beforeAll(async () => {
  cluster = await ProcessCluster.start();
});
afterAll(() => cluster?.destroy());

it('replaces 50 workers, ten of them slow, without handling a message twice', async () => {
  // At 200 messages a second, the workers wait for one of two cores most of the time, and a long
  // wait says nothing about the broker. The deploy simulation has that rate, in virtual time.
  const load = { messagesPerSecond: 40, messagesMin: 2_000, groups: 1_000 };
  const deploy = new RollingDeploy(cluster, { workers: 50, steps: 10, slowWorkers: 10, ...load });
  onTestFailed(() => console.error(deploy.history()));
  const report = await deploy.run();
  // deploy-simulation.test.ts holds the limit of the longest wait, in virtual time.
  console.log(JSON.stringify(report));
  expect(report.stored).toBeGreaterThan(2_000);
  expect(report.handled).toBe(report.stored);
  expect(report).toMatchObject({ handledTwice: 0, outOfOrder: 0, failuresCounted: 0, uncleanEnds: [] });
}, 600_000);
