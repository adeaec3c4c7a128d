import { expect, it } from 'vitest';
import { RetryQueue } from '../../../../../src/partition/leader/dispatch/collections/retry-queue.ts';

/** The head of each group is at the offset that equals its key. */
function queueOf(...keys: number[]) {
  const queue = new RetryQueue();
  const push = (key: number, hasTurn = false): void => queue.push(key, key, hasTurn);
  for (const key of keys) push(key);
  return { queue, push, rest: () => Array.from({ length: queue.length }, () => queue.shift()) };
}

it('gives the oldest first, also if it comes during a round', () => {
  const { queue, push, rest } = queueOf(7, 3, 5, 3);
  expect(queue.shift()).toBe(3);
  push(1);
  expect([rest(), queue.shift()]).toEqual([[1, 5, 7], -1]);
});

it('gives no group a second turn, and no newer one its first, before the round is over', () => {
  const { queue, push, rest } = queueOf(1, 2, 3);
  push(queue.shift());
  push(9);
  expect(rest()).toEqual([2, 3, 1, 9]);
});

it('lets a group finish its turn in the same round', () => {
  const { queue, push, rest } = queueOf(1, 2, 3);
  push(queue.shift(), true);
  expect(rest()).toEqual([1, 2, 3]);
});
