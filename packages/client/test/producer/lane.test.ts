import { expect, it } from 'vitest';
import { type Lane, LaneQueue } from '../../src/producer/lane.ts';
import { DEFAULT_BACKOFF } from '../../src/runtime/backoff.ts';
import { isCollected } from '../support/is-collected.ts';
import { TestClock } from '../support/test-clock.ts';

it('a queue that never becomes empty keeps its order, and frees the lanes that it has given', async () => {
  const queue = new LaneQueue(0, DEFAULT_BACKOFF, new TestClock());
  const push = (index: number): void => queue.push({ group: String(index) } as Lane);
  push(0);
  const first = new WeakRef(queue.peek() as Lane);
  for (let index = 0; index < 3_000; index++) {
    push(index + 1);
    expect(queue.shift()?.group).toBe(String(index));
  }
  expect([await isCollected(first), queue.peek()?.group]).toEqual([true, '3000']);
});
