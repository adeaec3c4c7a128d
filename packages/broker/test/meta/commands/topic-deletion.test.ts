import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { restoredMeta } from '../../../src/backup/restored-meta.ts';
import type { TopicRecord } from '../../../src/meta/model.ts';
import { MetaState } from '../../../src/meta/state.ts';
import { FakeMetaShard, registerNodes, topicCommand } from '../fakes.ts';
import { createCommand } from '../subscription-command.ts';

const DELETION = { type: 'deleteTopic', name: 't', token: 'deletion', time: 50 } as const;

function setUp(level: number, steps: boolean) {
  const meta = new FakeMetaShard(1);
  registerNodes(meta, 3, level);
  meta.apply({ type: 'raiseFeatureLevel', level });
  meta.apply(topicCommand('t', 2, 3));
  const state = meta.state(1);
  const topic = state.topic('t') as TopicRecord;
  meta.apply(
    createCommand(topic.id, 's', 'creation', steps ? { steps, retainUnread: true, emitsTo: [] } : {}),
  );
  const running = () => state.operations().filter((one) => one.state === 'running');
  const hasShards = (view = state) =>
    topic.partitions.every(({ shard }) => view.shardOwner(shard) !== undefined);
  return { meta, state, topic, running, hasShards };
}

test.each([
  { level: 9, steps: true, more: {}, kind: 'sendEmits' },
  { level: 9, steps: false, more: { hasUnsent: true }, kind: 'sendEmits' },
  { level: 9, steps: true, more: { discardsEmits: true }, kind: 'deleteTopic' },
  { level: 9, steps: false, more: {}, kind: 'deleteTopic' },
  { level: 8, steps: true, more: {}, kind: 'deleteTopic' },
])('a deletion at level $level with steps $steps and $more begins $kind', ({ level, steps, more, kind }) => {
  const { meta, state, topic, running, hasShards } = setUp(level, steps);
  expect(meta.run({ ...DELETION, ...more })).toEqual({ type: 'done' });
  expect([state.topics(), state.topic('t'), state.subscriptions(topic.id)]).toEqual([[], undefined, []]);
  expect([running().map((one) => one.kind), hasShards()]).toEqual([[kind], kind === 'sendEmits']);
});

test('neither a repeated deletion nor the end of the sending touches the next topic of the name', () => {
  const { meta, state, running, hasShards } = setUp(9, true);
  meta.apply(DELETION);
  meta.apply(topicCommand('t', 1, 3));
  meta.apply(DELETION);
  const sending = running().find(({ kind }) => kind === 'sendEmits');
  meta.apply({ type: 'endOperation', operation: sending?.id ?? 0, time: 60 });
  meta.apply(DELETION);
  expect([hasShards(), state.topic('t')?.partitions.length, state.placedTopics().length]).toEqual([
    false,
    1,
    1,
  ]);
  expect(running()).toMatchObject([{ kind: 'createTopic' }, { kind: 'deleteTopic', name: 't' }]);
});

test('a sending topic is in an image, gets new replicas for a lost disk, and is restored', () => {
  const { meta, state, hasShards } = setUp(9, true);
  meta.apply(DELETION);
  meta.apply({ type: 'replaceReplicas', node: 3 as NodeId, token: 'disk', time: 60 });
  expect(state.unfilledReplicas()).toHaveLength(3);
  const copy = new MetaState();
  copy.restore([...state.image()]);
  expect([hasShards(copy), copy.topics()]).toEqual([true, []]);
  const { tables } = restoredMeta([...state.image()], {
    backup: 'b',
    nodes: [1 as NodeId],
    labels: new Map(),
    topics: [],
  });
  expect([tables.topics.size, tables.owners.size]).toEqual([0, 2]);
  expect([...tables.operations.values()].at(-1)).toMatchObject({ kind: 'sendEmits', state: 'running' });
});

test('only the name of a deleted topic has emits to discard', () => {
  const { meta, state } = setUp(9, true);
  expect(meta.run({ type: 'discardEmits', name: 't', time: 60 })).toMatchObject({ code: 'UNKNOWN_TOPIC' });
  expect(state.topic('t')).toBeDefined();
});
