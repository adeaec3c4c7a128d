import { expect, test } from 'vitest';
import { simulateJobs } from '../../../src/jobs/job-simulation.ts';

test.each([1, 3])(
  'seed %d: only the message that kills is parked or skipped, at its sixth death',
  async (seed) => {
    const { violations, deaths } = await simulateJobs(seed, ['killer']);
    expect(violations).toEqual([]);
    expect(deaths).toBeGreaterThanOrEqual(6);
  },
);

test('closing workers blame no job, and all jobs run together after two kills', async () => {
  expect(await simulateJobs(1, ['closing'])).toMatchObject({ violations: [], closes: 7, deaths: 2 });
});

test('a cancelled job never starts again, across moves and changes of leader', async () => {
  const { violations, cancelled, moves, leaderChanges } = await simulateJobs(1, ['cancel']);
  expect(violations).toEqual([]);
  expect(Math.min(cancelled, moves, leaderChanges)).toBeGreaterThan(0);
});
