import { expect, it } from 'vitest';
import { ReadyGroups } from '../../../../../src/partition/leader/dispatch/collections/ready-groups.ts';

it('a group that was queued again and again keeps its first place', () => {
  const ready = new ReadyGroups();
  for (let at = 0; at < 9_000; at++) ready.push(3 - (at % 3), true, false);
  ready.retain((key) => key !== 2);
  expect([ready.shift(), ready.shift(), ready.length]).toEqual([3, 1, 0]);
  ready.push(7, true, false);
  expect(ready.shift()).toBe(7);
});
