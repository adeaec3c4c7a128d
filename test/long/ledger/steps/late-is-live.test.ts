import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { checkDeadlines } from '../../../../packages/testkit/src/steps/deadline-scenario.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';

test('real nodes give the steps of the model, as the test broker does for these seeds', async () => {
  const nodes = await ProcessCluster.start();
  onTestFinished(() => nodes.destroy());
  const world = { cluster: nodes.cluster, pass: (milliseconds: number) => sleep(milliseconds) };
  const ahead = await Promise.all([1, 2, 3, 4].map((seed) => checkDeadlines(world, seed)));
  expect(Math.min(...ahead)).toBeGreaterThan(0);
});
