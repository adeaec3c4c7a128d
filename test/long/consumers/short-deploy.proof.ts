/** Workers are replaced while messages arrive. The full form is in rolling-deploy.proof.ts. */
import { afterAll, beforeAll, expect, it, onTestFailed } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { RollingDeploy } from '../../support/rolling-deploy.ts';

let cluster: ProcessCluster;
beforeAll(async () => {
  cluster = await ProcessCluster.start();
});
afterAll(() => cluster?.destroy());

it('replaces workers, some of them slow, without handling a message twice', async () => {
  const options = {
    workers: 4,
    steps: 2,
    slowWorkers: 1,
    messagesPerSecond: 100,
    messagesMin: 200,
    groups: 60,
  };
  const deploy = new RollingDeploy(cluster, options);
  onTestFailed(() => console.error(deploy.history()));
  const report = await deploy.run();
  expect(report.stored).toBeGreaterThan(200);
  expect(report.handled).toBe(report.stored);
  expect(report).toMatchObject({ handledTwice: 0, outOfOrder: 0, failuresCounted: 0, uncleanEnds: [] });
  // deploy-simulation.test.ts holds the limit of the longest wait, in virtual time.
  console.log(`The longest wait was ${report.longestWait} ms.`);
});
