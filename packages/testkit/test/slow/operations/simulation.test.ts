import { expect, test } from 'vitest';
import { simulateOperations } from '../../../src/operations/operation-simulation.ts';

test('all features together break no rule, and leave nothing', async () => {
  const { violations, counts } = await simulateOperations(1);
  expect(violations).toEqual([]);
  expect(counts['messages']).toBeGreaterThan(0);
});

test('some payments come before their timeout, and some after it', async () => {
  const { violations, counts } = await simulateOperations(1, ['payOrder']);
  expect(violations).toEqual([]);
  expect(counts['cancelFirst']).toBeGreaterThan(0);
  expect(counts['timeoutFirst']).toBeGreaterThan(0);
});

test('a seed takes the same course each time, also with backups on real files', async () => {
  const run = () => simulateOperations(5, ['send', 'backup', 'kill', 'move']);
  const [first, second] = [await run(), await run()];
  expect(first.counts['backup']).toBeGreaterThan(0);
  expect(second.trace).toBe(first.trace);
});

test.each([
  ['transfer,leaveTimer', 'steps,stepsForHandlerTimer,stepsForProducerTimer'],
  ['transfer,transfer,wakeAccount', 'stepsAfterSleep,emitsAfterSleep'],
  ['transfer,transfer,move,addPartition,backup', 'statesAfterMove,stepsInAddedPartition,statesAfterRestore'],
  ['transfer,retentionByAge,wait', 'statesAfterRetention'],
  [
    'transfer,follow,follow,moveAsleep',
    'statesAfterSleep,statesReadAsleep,formerStaysWoken,followedAfterSleep',
  ],
])('with %s, committed steps meet other features: %s', async (actions, meetings) => {
  // Any change of timing can move a meeting to another seed.
  let missing = meetings.split(',');
  for (let seed = 1; seed <= 4 && missing.length > 0; seed++) {
    const { violations, counts } = await simulateOperations(seed, actions.split(','));
    expect(violations).toEqual([]);
    missing = missing.filter((name) => !counts[name]);
  }
  expect(missing).toEqual([]);
});

test('steps meet nothing that did not happen', async () => {
  const { violations, counts } = await simulateOperations(1, ['transfer']);
  expect(violations).toEqual([]);
  expect(counts['steps']).toBeGreaterThan(0);
  expect(counts).toMatchObject({
    stepsForProducerTimer: 0,
    stepsAfterSleep: 0,
    stepsInAddedPartition: 0,
    statesAfterMove: 0,
    statesAfterRetention: 0,
    statesAfterRestore: 0,
  });
});
