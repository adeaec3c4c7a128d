import { expect, test } from 'vitest';
import { checkDeadlines } from '../../../testkit/src/steps/deadline-scenario.ts';
import { TestBroker } from '../../src/index.ts';

test.each([1, 2, 3, 4])('seed %d: live, a backlog and a rewind give the same steps', async (seed) => {
  await using broker = await TestBroker.start();
  const world = { cluster: broker.cluster, pass: (milliseconds: number) => broker.advance(milliseconds) };
  expect(await checkDeadlines(world, seed)).toBeGreaterThan(0);
});
