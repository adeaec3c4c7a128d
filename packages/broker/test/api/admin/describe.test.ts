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
  [undefined, 600_000],
  [5_000, 5_000],
])('a stored id window of %s ms is shown as %i', (idWindowMs, shown) => {
  const topic = { name: 't', id: 1, partitions: [], replicas: 1, idWindowMs };
  expect(topicInfo(topic as never).idWindowMs).toBe(shown);
});
