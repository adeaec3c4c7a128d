import { expect, it, vi } from 'vitest';
import { GROUP_HANDLERS } from '../../../src/api/admin/groups.ts';
import { groupTimers } from '../../../src/api/admin/timers.ts';
import { definition } from '../../partition/fake-definitions.ts';
import { NO_LEADER, PLACE } from '../fake-administration.ts';
import { FakeCluster } from '../fakes.ts';

vi.mock('../../../src/api/admin/timers.ts');

const TIMER = { group: 'a', name: 'unpaid', dueMs: 5, messageBytes: 3 };

it.each([
  ['are known', async () => [TIMER], { timers: [TIMER], timersUnknown: false }],
  ['are refused', () => Promise.reject(NO_LEADER), { timers: [], timersUnknown: true }],
  ['never come', () => new Promise<never>(() => {}), { timers: [], timersUnknown: true }],
])('explains a group whose timers %s', async (_case, answer, expected) => {
  vi.mocked(groupTimers).mockImplementation(answer);
  const cluster = new FakeCluster(2, 1);
  cluster.definitions.set(definition(1));
  cluster.addRoute('a', 1);
  const { context } = cluster.client;
  const explained = await GROUP_HANDLERS.ExplainGroup(
    context,
    { ...PLACE, group: 'a' },
    context.clock.now() + 20,
  );
  expect(explained).toMatchObject({ state: 2, ...expected });
});
