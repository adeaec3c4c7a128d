import { RefusalError } from '@seriatim/protocol';
import { expect, test, vi } from 'vitest';
import { deleteGroup } from '../../../src/api/admin/delete-group.ts';
import { FakeCluster, node } from '../fakes.ts';

const DELETED = { existed: true, lastSequence: 7 };
const FORGET = { type: 'forgetFailures', topic: 'orders', group: 'a' };
const REPAIR = {
  topic: 'orders',
  plan: [{ group: 'a' }],
  progress: { state: 'running', note: 'In the trial, group "a" failed again: nobody lives in Elm Street' },
};
const DEADLINE = 30_000;

/** A node whose catch-up does `lateCatchUp` once the partition has deleted the group. */
function setUp(lateCatchUp: (deadline: number) => void) {
  const cluster = new FakeCluster(1, 1);
  cluster.addRoute('a', 0);
  const fake = cluster.context(node(1));
  const repairs = new Map<number, object>();
  const deleteStay = vi.fn(async () => ({ lastSequence: 7, earlier: [], unsent: [] }));
  const submitChecked = vi.fn(async () => {});
  const context = {
    ...fake,
    clock: { now: () => 0, after: () => expect.unreachable('the node pauses for another attempt') },
    state: { ...fake.state, repairs, subscriptions: () => [] },
    administration: { at: () => ({ deleteStay }) },
    catchUp: async (deadline: number) => {
      if (deleteStay.mock.calls.length > 0) lateCatchUp(deadline);
    },
    submitChecked,
  };
  const request = { topic: 'orders', group: 'a', who: '', why: '' };
  return {
    context,
    deleteStay,
    repairs,
    submitChecked,
    run: () => deleteGroup(context as never, request, DEADLINE),
  };
}

test('a repair that begins during a deletion loses the failure of the group', async () => {
  const { repairs, run, submitChecked } = setUp(() => repairs.set(1, REPAIR));
  expect(await run()).toEqual(DELETED);
  expect(submitChecked.mock.calls).toEqual([[FORGET, DEADLINE]]);
});

test('a node that has deleted a group reports success, even if it then fails to catch up', async () => {
  const deadlines: number[] = [];
  const { repairs, run, submitChecked } = setUp((deadline) => {
    deadlines.push(deadline);
    throw new RefusalError('NO_META_LEADER', 'the meta shard has no leader');
  });
  repairs.set(1, REPAIR);
  expect(await run()).toEqual(DELETED);
  expect([deadlines, submitChecked.mock.calls]).toEqual([[1_000], [[FORGET, DEADLINE]]]);
});

test('a partition that does not answer is left to the meta leader, without a second deletion', async () => {
  const { context, deleteStay, run, submitChecked } = setUp(() => {});
  const lost = new RefusalError('NOT_LEADER', 'no answer', { outcome: 'unknown' });
  const hasReasons = vi.fn().mockRejectedValue(lost);
  Object.assign(context, {
    clock: { now: () => 0, after: (_milliseconds: number, task: () => void) => task() },
    state: { ...context.state, subscriptions: () => [{}] },
    administration: { at: () => ({ deleteStay, hasReasons }) },
  });
  submitChecked.mockRejectedValueOnce(new RefusalError('NO_META_LEADER', 'an election'));
  expect(await run()).toEqual(DELETED);
  expect(deleteStay).toHaveBeenCalledOnce();
  expect(hasReasons).toHaveBeenLastCalledWith('a', 100);
  const missed = { type: 'noteMissedDeletion', group: 'a', shards: [expect.any(Number)] };
  expect(submitChecked.mock.calls).toEqual([
    [missed, DEADLINE],
    [missed, DEADLINE],
  ]);
  submitChecked.mockRejectedValueOnce(lost);
  await expect(run()).rejects.toMatchObject({ outcome: 'unknown' });
});
