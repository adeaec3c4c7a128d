import { expect, test } from 'vitest';
import { simulateSteps } from '../../src/steps/step-simulation.ts';

test.each([
  ['rewindKeep,rewindClear,setState,skipStep', 'rewindKeep,rewindClear,setState,skipStep', 4],
  ['move', 'moved,movedBack', 1],
  ['move,retention,idle', 'removal,carry,sleep,wake', 1],
])('the accounts stay right with %s', async (actions, expected, seed) => {
  const { violations, counts } = await simulateSteps(seed, actions.split(','));
  expect(violations).toEqual([]);
  expect(Object.keys(counts)).toEqual(expect.arrayContaining(expected.split(',')));
});

test('a restored node continues the accounts, and a seed takes the same course each time', async () => {
  const run = () => simulateSteps(5, ['backup', 'killLeader', 'move', 'breakStream']);
  const [first, second] = [await run(), await run()];
  expect(first).toMatchObject({ violations: [], counts: { restore: 1 } });
  expect(second.events).toEqual(first.events);
});
