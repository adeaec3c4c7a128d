import { expect, it } from 'vitest';
import { PendingRuns } from '../../../../src/partition/leader/append/pending-runs.ts';

const push = (runs: PendingRuns, group: number): void => runs.push(group, 1, 1, 7, 1, 1, 1, 0, 0, 0);

it('takes no memory for the numbers of groups that sleep', () => {
  const runs = new PendingRuns();
  const before = process.memoryUsage().arrayBuffers;
  push(runs, 20_000_000);
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(1_000_000);
  expect(runs.newest(20_000_000)).toBe(0);
});

it('finds the newest run of groups that share a slot, while runs come and go', () => {
  const groups = [0, 1, 256, 257, 1_024, 65_536, 65_537];
  const runs = new PendingRuns();
  /** The group of each id. */
  const model: number[] = [];
  let first = 0;
  for (let step = 1, random = 1; step < 5_000; step++) {
    random = (random * 48_271) % 2_147_483_647;
    if (step % 700 === 0) {
      first = model.length - (random % 3);
      runs.release(first);
    } else if (random % 11 === 0) {
      model.length = Math.max(first, model.length - (random % 5));
      runs.rollBack(model.length);
    } else {
      const group = groups[random % groups.length] as number;
      model.push(group);
      push(runs, group);
    }
    const newest = groups.map((group) => model.lastIndexOf(group)).map((id) => (id < first ? -1 : id));
    expect(groups.map((group) => runs.newest(group))).toEqual(newest);
  }
});
