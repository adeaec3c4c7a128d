import { expect, test } from 'vitest';
import { TOPIC_DELETION_HANDLERS } from '../../../src/api/admin/topic-deletion.ts';
import { FakeLeaders, FakeMetaShard, registerNodes, topicCommand } from '../../meta/fakes.ts';
import { createCommand } from '../../meta/subscription-command.ts';

/** A topic from feature level 8, with two partitions that have no leader. */
function upgraded(deletesSubscription: boolean) {
  const meta = new FakeMetaShard(1);
  const state = meta.state(1);
  registerNodes(meta, 3, 10);
  meta.apply({ type: 'raiseFeatureLevel', level: 8 });
  meta.apply(topicCommand('t', 2, 3));
  const { id } = state.topic('t');
  const endOperations = () => {
    for (const operation of state.operations().filter((one) => one.state === 'running'))
      meta.apply({ type: 'endOperation', operation: operation.id, time: 45 });
  };
  if (deletesSubscription) {
    meta.apply(createCommand(id, 's', 'creation', { steps: true, retainUnread: true, emitsTo: [] }));
    const subscription = state.subscriptions(id)[0].id;
    endOperations();
    meta.apply({ type: 'deleteSubscription', subscription, token: 'deletion', time: 40, who: '', why: '' });
    endOperations();
    expect(state.subscriptions(id)).toEqual([]);
  }
  meta.apply({ type: 'raiseFeatureLevel', level: 10 });
  return { meta, state };
}

test.each([
  { deletesSubscription: true, replica: 'elsewhere', kept: true },
  { deletesSubscription: true, replica: 'here with an outbox', kept: true },
  { deletesSubscription: true, replica: 'here, but not open', kept: true },
  { deletesSubscription: true, replica: 'here without an outbox', kept: false },
  { deletesSubscription: false, replica: 'elsewhere', kept: false },
])(
  'silent partitions with a replica $replica, deleted subscription $deletesSubscription: kept $kept',
  async ({ deletesSubscription, replica, kept }) => {
    const { meta, state } = upgraded(deletesSubscription);
    const isHere = replica !== 'elsewhere';
    const context = {
      state,
      node: isHere ? 1 : 4,
      clock: { now: () => 0 },
      leaders: new FakeLeaders(),
      partitions: {
        get: () =>
          replica.includes('outbox') ? { hasOutbox: replica === 'here with an outbox' } : undefined,
      },
      admin: {
        deleteTopic: async (name, _deadline, emits) =>
          meta.apply({ type: 'deleteTopic', name, ...emits, token: 'topic', time: 50 }),
      },
    };
    const report = await TOPIC_DELETION_HANDLERS.DeleteTopic(context, { name: 't' }, 1_000);
    expect(report).toEqual({ unsentEmits: 0, uncountedPartitions: kept ? 2 : 0 });
    expect(state.placedTopics().map(({ name }) => name)).toEqual(kept ? ['t (deleted)'] : []);
  },
);
