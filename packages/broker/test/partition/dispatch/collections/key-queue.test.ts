import { expect, it } from 'vitest';
import { KeyQueue } from '../../../../src/partition/dispatch/collections/queues.ts';

it('a waiting key moves ahead when it becomes urgent, and comes only once', () => {
  const queue = new KeyQueue();
  for (const key of [1, 2, 3, 2]) queue.push(key);
  queue.push(3, true);
  queue.push(3);
  queue.push(4);
  expect(queue.length).toBe(4);
  expect(Array.from({ length: 5 }, () => queue.shift())).toEqual([3, 1, 2, 4, -1]);
});
