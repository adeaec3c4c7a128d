import { expect, it } from 'vitest';
import { RECENT_DELETIONS_MAX, RecentDeletions } from '../../../src/partition/state/recent-deletions.ts';

it('keeps the newest deletion of each stay, and forgets the oldest at its limit', () => {
  const recent = new RecentDeletions();
  for (let epoch = 1; epoch <= RECENT_DELETIONS_MAX; epoch++) recent.add('g', epoch, 5);
  recent.add('g', 1, 7);
  recent.add('other', 1, 9);
  expect([1, 2, 3].map((epoch) => recent.sequenceOf('g', epoch))).toEqual([7, 0, 5]);
});
