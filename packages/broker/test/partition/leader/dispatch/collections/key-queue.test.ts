import { expect, it } from 'vitest';
import { KeyQueue } from '../../../../../src/partition/leader/dispatch/collections/queues.ts';

it('a waiting key moves ahead when it becomes urgent, and comes only once', () => {
  const queue = new KeyQueue();
  for (const key of [1, 2, 3, 2]) queue.push(key);
  queue.push(3, true);
  queue.push(3);
  queue.push(4);
  expect(queue.length).toBe(4);
  expect(Array.from({ length: 5 }, () => queue.shift())).toEqual([3, 1, 2, 4, -1]);
});

it('a key that was urgent does not get its old place back', () => {
  const queue = new KeyQueue();
  for (const key of [2, 3]) queue.push(key);
  queue.push(3, true);
  expect(queue.shift()).toBe(3);
  for (const key of [4, 3]) queue.push(key);
  expect(Array.from({ length: 4 }, () => queue.shift())).toEqual([2, 4, 3, -1]);
});
