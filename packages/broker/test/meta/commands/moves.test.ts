import { expect, test } from 'vitest';
import type { TopicId } from '../../../src/contracts/cluster.ts';
import { groupColumns } from '../../../src/meta/command-codec.ts';
import type { MetaResult } from '../../../src/meta/execute.ts';
import { FakeMetaShard, registerNodes, topicCommand, utf8 } from '../fakes.ts';

test('a topic has at most 16 moves at a time', () => {
  const meta = new FakeMetaShard(1);
  const state = meta.state(1);
  registerNodes(meta, 3);
  meta.run(topicCommand('orders', 2, 3));
  const [topic] = state.topics();
  const id = topic?.id as TopicId;
  const groups = Array.from({ length: 17 }, (_, at) => `g${at}`);
  meta.run({ type: 'assignRoutes', topics: [groupColumns(id, groups.map(utf8))] });
  const move = (group: string): MetaResult =>
    meta.run({ type: 'moveGroups', topic: id, groups: [group], to: 0, token: group, time: 1 });
  const [last = '', ...others] = groups;
  for (const group of others) expect(move(group)).toEqual({ type: 'done' });
  expect(move(last)).toMatchObject({ type: 'refused', code: 'OVERLOADED' });
  const [first] = state.moves(id);
  meta.run({ type: 'endOperation', operation: first?.id ?? 0, time: 2 });
  expect(move(last)).toEqual({ type: 'done' });
});
