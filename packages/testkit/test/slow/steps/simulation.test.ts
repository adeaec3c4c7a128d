import { expect, test } from 'vitest';
import { simulateSteps } from '../../../src/steps/step-simulation.ts';

test.each([
  ['rewindKeep,rewindClear,setState,skipStep', 'rewindKeep,rewindClear,setState,skipStep', 3],
  ['move', 'moved,movedBack', 1],
  ['move,retention,idle', 'removal,carry,sleep,wake', 1],
])('the accounts stay right with %s', async (actions, expected, seed) => {
  const { violations, counts } = await simulateSteps(seed, actions.split(','));
  expect(violations).toEqual([]);
  expect(Object.keys(counts)).toEqual(expect.arrayContaining(expected.split(',')));
});

test('a restored node continues the accounts, and a seed takes the same course each time', async () => {
  let seed = 5;
  const run = () => simulateSteps(seed, ['backup', 'killLeader', 'move', 'breakStream']);
  let first = await run();
  // Any change of timing can leave a seed without a backup to restore.
  while (first.violations.length === 0 && !('restore' in first.counts) && seed < 8) {
    seed++;
    first = await run();
  }
  const second = await run();
  expect(first).toMatchObject({ violations: [], counts: { restore: 1 } });
  expect(second.events).toEqual(first.events);
});
