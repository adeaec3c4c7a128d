import { expect, it } from 'vitest';
import type { GroupNumber } from '../../../../src/partition/state/group-key.ts';
import { ReplyRows } from '../../../../src/partition/state/replies/reply-rows.ts';

it('finds the groups with replies on all pages, but not in unused, removed or deleted rows', () => {
  const rows = new ReplyRows();
  const reply = { offset: 0, index: 1, subscription: 1, start: 0, length: 1, nameHash: 0 };
  for (let group = 0; group < 1_100; group++) rows.push({ ...reply, group: group as GroupNumber });
  rows.removeBefore(600);
  rows.set(700, { ...rows.get(700), index: 0 });
  const collidesInFilter = 800 + 2 ** 15;
  const asked = [0, 599, 600, 700, 1_023, 1_024, 1_099, 1_100, collidesInFilter] as GroupNumber[];
  expect([...rows.groupsWithReplies(asked)]).toEqual([600, 1_023, 1_024, 1_099]);
});
