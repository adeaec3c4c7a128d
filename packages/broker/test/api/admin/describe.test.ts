import { expect, it } from 'vitest';
import { lagReason, topicInfo } from '../../../src/api/admin/describe.ts';
import type { MemberStatus } from '../../../src/partition-calls/status.ts';

it.each([
  ['replicate', true, 64, ''],
  ['replicate', true, 65, 'catching up'],
  ['replicate', false, 0, 'unreachable'],
  ['probe', true, 3, 'probing'],
])(
  'a replica in state %s, active: %s, that lacks %i entries has the reason "%s"',
  (state, active, behind, reason) => {
    expect(lagReason({ state, active } as MemberStatus, behind)).toBe(reason);
  },
);

it.each([
  [8, 600_000, 0],
  [9, 600_000, 600_000],
  [0, 5_000, 5_000],
])('at feature level %i, an id window of %i ms is shown as %i', (level, idWindowMs, shown) => {
  const topic = { name: 't', id: 1, partitions: [], replicas: 1, idWindowMs };
  expect(topicInfo(topic as never, level).idWindowMs).toBe(shown);
});
