import { expect, test } from 'vitest';
import type { TopicId } from '../../../src/contracts/cluster.ts';
import { topicToWiden } from '../../../src/control/leader/widening.ts';
import { ids } from '../../meta/fakes.ts';

/** Even topics are on nodes 1 to 3, and odd ones on 4 to 6. Each disk has 100 GB free. */
const widened = (gigabytes: readonly number[], heavy?: number) =>
  topicToWiden(
    gigabytes.map((size, id) => ({
      topic: id as TopicId,
      home: id % 2 === 0 ? ids(3) : ids(6).slice(3),
      bytes: size * 1e9,
      freeBytes: 100e9,
      needsAllNodes: id === heavy,
    })),
    ids(6),
  );

test('light topics of any size stay while the disks are even', () => {
  expect(widened([4])).toBeUndefined();
  expect(widened([200, 500, 301])).toBeUndefined();
});

test('the largest topic of the fuller nodes widens', () => {
  expect(widened([6])).toBe(0);
  expect(widened([200, 500, 310])).toBe(2);
});

test('a heavy topic widens first', () => {
  expect(widened([50, 0], 1)).toBe(1);
});
