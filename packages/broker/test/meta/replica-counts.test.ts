import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { executeCommand, type MetaCommand } from '../../src/meta/execute.ts';
import { MetaTables } from '../../src/meta/meta-tables.ts';
import { placedPartitions } from '../../src/meta/model.ts';
import { ReplicaCounts } from '../../src/meta/replica-counts.ts';
import { ids, topicCommand } from './fakes.ts';

const listed = ({ preferred, replicas }: ReplicaCounts): number[][] =>
  ids(4).map((node) => [replicas.get(node) ?? 0, preferred.get(node) ?? 0]);

test('the tables count what a walk over all partitions finds, after each change', () => {
  const tables = new MetaTables();
  const expectEqual = (): void => {
    const partitions = tables.placedTopics().flatMap(placedPartitions);
    expect(listed(tables.counts)).toEqual(listed(new ReplicaCounts(partitions.map((one) => one.replicas))));
  };
  const start = { clientAddress: '', peerAddress: '', pid: 1, bootNumber: 1, featureLevel: 9 };
  const commands: MetaCommand[] = [
    { type: 'form', clusterId: 'c', nodes: ids(4) },
    ...ids(4).map((id) => ({ type: 'registerNode', id, ...start }) as const),
    topicCommand('a', 5, 3),
    topicCommand('b', 3, 2),
    { type: 'alterTopic', name: 'a', settings: { retentionMs: 5 } },
    { type: 'growTopic', name: 'b', partitions: 6, avoid: [], token: 'g', time: 1 },
    { type: 'replaceReplicas', node: 2 as NodeId, token: 'r', time: 1 },
    { type: 'deleteTopic', name: 'a', token: 'd', time: 1 },
  ];
  for (const [at, command] of commands.entries()) {
    expect(executeCommand(tables, command, (at + 1) as never).type).not.toBe('refused');
    expectEqual();
  }
  for (const [shard, { partition }] of [...tables.owners].slice(0, 3)) {
    tables.changePartition(shard, { replicas: partition.replicas.toReversed() });
    expectEqual();
  }
  expect([...tables.counts.replicas.values()].reduce((sum, count) => sum + count)).toBe(12);
});
