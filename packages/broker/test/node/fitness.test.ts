import { expect, test } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { Fitness } from '../../src/contracts/fitness.ts';

test('a node with a slow disk has no trouble, but gets no leaders until 10 s after it', async () => {
  const clock = new ManualClock();
  const fitness = new Fitness(clock);
  fitness.update({ isDiskSlow: true });
  await clock.pass(20_000);
  expect([fitness.trouble, fitness.isSteady]).toEqual([null, false]);
  fitness.update({ isDiskSlow: false });
  await clock.pass(9_900);
  expect(fitness.isSteady).toBe(false);
  await clock.pass(100);
  expect(fitness.isSteady).toBe(true);
});
