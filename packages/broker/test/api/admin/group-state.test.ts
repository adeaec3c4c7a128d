import {
  encodeStoredState,
  GROUP_STATE_DRAINED,
  GROUP_STATE_MOVING,
  GROUP_STATE_READY,
  RefusalError,
  STATE_BYTES_MAX,
} from '@seriatim/protocol';
import { expect, it, vi } from 'vitest';
import { definition } from '../../partition/fake-definitions.ts';
import { FakeAdministration, NO_LEADER, PLACE } from '../fake-administration.ts';
import { FakeCluster } from '../fakes.ts';

const GROUP = { ...PLACE, group: 'a' };
const OLD = { state: Buffer.from('old'), timers: [{ name: 'unpaid', sequence: 2, dueMs: 5 }] };
const CORRECTION = { ...GROUP, state: Buffer.from('new'), headSequence: 0, who: 'me', why: 'wrong' };
const DAMAGED = new RefusalError('RECORDS_DAMAGED', 'damaged');

function setUp({ steps = true, hasRoute = true } = {}) {
  const cluster = new FakeCluster(2, 1);
  cluster.definitions.set(definition(1, { steps }));
  if (hasRoute) cluster.addRoute('a', 1);
  const leader = Object.assign(new FakeAdministration(), {
    storedState: vi.fn().mockResolvedValue({ stored: encodeStoredState(OLD) }),
    groupOutbox: vi.fn(),
  });
  vi.spyOn(cluster.administration, 'at').mockReturnValue(leader);
  return { cluster, leader, call: cluster.client.call };
}

it('answers that a group has no state only after the node has caught up', async () => {
  const { cluster, leader, call } = setUp({ hasRoute: false });
  expect((await call('GetState', GROUP)).state).toHaveLength(0);
  cluster.catchUp = async () => void cluster.addRoute('a', 1);
  expect(await call('GetState', GROUP)).toEqual({ state: OLD.state });
  leader.storedState.mockResolvedValue({ stored: new Uint8Array(0) });
  cluster.catchUp = () => Promise.reject(NO_LEADER);
  await expect(call('GetState', GROUP)).rejects.toBe(NO_LEADER);
});

it('refuses both calls for a subscription without steps', async () => {
  const { call } = setUp({ steps: false });
  await expect(call('GetState', GROUP)).rejects.toMatchObject({ code: 'INVALID_SUBSCRIPTION' });
  await expect(call('SetState', CORRECTION)).rejects.toMatchObject({ code: 'INVALID_SUBSCRIPTION' });
});

it('passes a corrected state and its head to the leader', async () => {
  const { leader, call } = setUp();
  await call('SetState', { ...CORRECTION, headSequence: 9 });
  expect(leader.acts.map(({ action }) => action)).toEqual([
    { type: 'correct-state', stored: CORRECTION.state, headSequence: 9, who: 'me', why: 'wrong' },
  ]);
});

it('refuses a state above the limit', async () => {
  const set = (bytes: number) => setUp().call('SetState', { ...CORRECTION, state: Buffer.alloc(bytes) });
  await set(STATE_BYTES_MAX);
  await expect(set(STATE_BYTES_MAX + 1)).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
});

it('names the target that blocks the outbox, even if the state is damaged', async () => {
  const { leader, call } = setUp();
  const target = { topic: definition(1).topic, group: 'b', messages: 7, code: 'DISK_FULL' };
  leader.explanation = { ...leader.explanation, state: GROUP_STATE_READY };
  leader.groupOutbox.mockResolvedValue({ unsent: [target], blockedBy: target });
  leader.storedState.mockRejectedValue(DAMAGED);
  const { steps, next } = await call('ExplainGroup', GROUP);
  expect(steps).toMatchObject({ stateCode: 'RECORDS_DAMAGED', unsent: [{ ...target, topic: 'orders' }] });
  expect(next).toMatch(/^The outbox is full.*group "b" of topic "orders".*DISK_FULL/);
});

it('names that target also for a moved group that has nothing left in its earlier partition', async () => {
  const { leader, call } = setUp();
  const blockedBy = { topic: definition(1).topic, group: 'b', messages: 7, code: 'DISK_FULL' };
  leader.earlier = 0;
  leader.explanation = { ...leader.explanation, state: GROUP_STATE_DRAINED };
  leader.groupOutbox.mockResolvedValue({ unsent: [], blockedBy });
  expect(await call('ExplainGroup', GROUP)).toMatchObject({
    state: GROUP_STATE_MOVING,
    next: expect.stringMatching(/new partition.*The outbox is full.*group "b"/),
  });
});

it('does not call a group drained while it moves, and its later messages wait for its emits', async () => {
  const { leader, call } = setUp();
  const target = { topic: definition(1).topic, group: 'b', messages: 1, code: 'TOO_MANY_GROUPS' };
  leader.explanation = {
    ...leader.explanation,
    state: GROUP_STATE_DRAINED,
    settledSequence: 1,
    lastSequence: 2,
  };
  leader.groupOutbox.mockResolvedValue({
    unsent: [target],
    blockedBy: null,
    stuck: { ...target, milliseconds: 15_000 },
  });
  expect(await call('ExplainGroup', GROUP)).toMatchObject({
    state: GROUP_STATE_MOVING,
    next: expect.stringMatching(/new partition.*until group "b" of topic "orders".*TOO_MANY_GROUPS/),
  });
});
