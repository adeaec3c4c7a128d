import { expect, it } from 'vitest';
import { DelayHeap } from '../../../../../src/partition/leader/dispatch/collections/delay-heap.ts';

it('cancelled delays do not pile up until their ends', () => {
  const heap = new DelayHeap();
  heap.set(2, 5_000);
  for (let time = 1; time <= 1_000; time++) {
    heap.set(1, time);
    heap.cancel(1);
  }
  expect(heap.nextTime).toBeGreaterThan(900);
  expect([heap.takeDue(4_999), heap.takeDue(5_000)]).toEqual([-1, 2]);
});
