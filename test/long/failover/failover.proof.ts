/**
 * What happens to producers, in short. Times depend on the machine, so they are only printed:
 * packages/testkit/test/timing holds their limits in virtual time, and `npm run soak -- failover`
 * does so for real processes.
 */
import { expect, it } from 'vitest';
import { TEST_SEED } from '../../../scripts/lib/test-seed.mjs';
import { cutOff, frozen, killed, leaderless, lostAnswers } from './scenarios.ts';

it('a partition without a leader does not hold up the others', async () => {
  const { figures, wrong } = await leaderless(2);
  console.log(figures);
  expect(wrong).toEqual([]);
  expect(figures['messagesPerSecondWithout']).toBeGreaterThan(0);
});

it('a client that is cut off from the leader only goes through another node', async () => {
  const { figures, wrong } = await cutOff();
  console.log(figures);
  expect(wrong).toEqual([]);
  expect(figures['leaderMoved']).toBe(0);
  expect(figures['gapMilliseconds'], 'a message is stored while the cut lasts').toSatisfy(Number.isFinite);
});

it('a frozen leader is replaced, and nothing is twice when it goes on', async () => {
  const { figures, wrong } = await frozen();
  console.log(figures);
  expect(wrong).toEqual([]);
  expect(figures['gapMilliseconds'], 'a message is stored while it is frozen').toSatisfy(Number.isFinite);
});

it('leaders that are killed again and again cost no message and no order', async () => {
  const { wrong } = await killed(12);
  expect(wrong).toEqual([]);
});

it('a retry after a lost answer stores nothing twice and gets the original receipt', async () => {
  const { figures, wrong } = await lostAnswers(25, TEST_SEED);
  expect(wrong).toEqual([]);
  expect(figures['repeatedAndRecognised']).toBeGreaterThan(0);
});
