import type { NodeId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { expect, it } from 'vitest';
import { sha256 } from '../../src/backup/backup-directory.ts';
import { restoredMeta } from '../../src/backup/restored-meta.ts';
import type { TopicId } from '../../src/contracts/cluster.ts';
import { executeCommand } from '../../src/meta/execute.ts';
import { writeImage } from '../../src/meta/image.ts';
import { MetaTables } from '../../src/meta/meta-tables.ts';
import type { Repair } from '../../src/meta/repair.ts';
import { ids, topicCommand } from '../meta/fakes.ts';
import { createCommand } from '../meta/subscription-command.ts';

const START = { clientAddress: '', peerAddress: '', pid: 1, bootNumber: 1, featureLevel: 1 };

/** The first digit of a node's id is its machine. */
function restore(backup: string, numbers: readonly number[], old = new MetaTables()) {
  const nodes = numbers as NodeId[];
  const labels = new Map(nodes.map((id) => [id, { machine: String(id)[0] }]));
  old.writers.set('shop', { producerId: old.take('producer'), epoch: 3, instance: 'i', topic: 'orders' });
  old.access.batches.set(1, { bootNumber: 9, batch: 1 });
  return restoredMeta(writeImage(old, 50 as Index), { backup, nodes, labels, topics: [] });
}

function withTopic(): MetaTables {
  const tables = new MetaTables();
  for (const command of [
    { type: 'form', clusterId: 'old', nodes: ids(3) } as const,
    ...ids(3).map((id) => ({ type: 'registerNode', id, ...START }) as const),
    topicCommand('orders', 8, 3),
    createCommand(1 as TopicId, 'billing', 't'),
  ])
    executeCommand(tables, command, 1 as Index);
  return tables;
}

it('puts the replicas of a partition on different machines', () => {
  const { tables } = restore('a', [11, 12, 13, 21, 22, 23, 31, 32, 33], withTopic());
  const machines = [...tables.owners.values()].map(({ partition: { replicas } }) =>
    replicas.map(({ node }) => String(node)[0]),
  );
  expect(machines.map((row) => row.sort().join(''))).toEqual(Array(8).fill('123'));
});

it('restores the topics that a chosen topic emits to, and their targets too', () => {
  const old = withTopic();
  for (const command of [
    ...['receipts', 'mails', 'other'].map((name) => topicCommand(name, 1, 3)),
    createCommand(1 as TopicId, 'a', 'a', { steps: true, emitsTo: [2] as TopicId[] }),
    createCommand(2 as TopicId, 'b', 'b', { steps: true, emitsTo: [1, 3] as TopicId[] }),
  ])
    executeCommand(old, command, 1 as Index);
  const order = { backup: 'a', nodes: ids(3), labels: new Map(), topics: ['orders'] };
  const { tables } = restoredMeta(writeImage(old, 50 as Index), order);
  expect([...tables.topicsByName.keys()]).toEqual(['orders', 'receipts', 'mails']);
});

it.each([259_200_000, Number.MAX_SAFE_INTEGER])('keeps retries for %i ms', (retryForMilliseconds) => {
  const old = withTopic();
  executeCommand(old, createCommand(1 as TopicId, 'hooks', 'h', { retryForMilliseconds }), 1 as Index);
  const { tables } = restore('a', [1, 2, 3], old);
  const restored = [...tables.subscriptions.of(1 as TopicId)];
  expect(restored.find(({ name }) => name === 'hooks')).toMatchObject({ retryForMilliseconds });
});

it('pauses the repairs that ran, and says so', () => {
  const old = withTopic();
  for (const [id, state] of ['running', 'cancelled'].entries())
    old.repairs.set(id, { id, subscriptionId: 1, progress: { state } } as Repair);
  const { tables, notes } = restore('a', [1, 2, 3], old);
  expect([...tables.repairs.values()].map(({ progress }) => progress.state)).toEqual(['paused', 'cancelled']);
  expect(notes).toEqual(['Repair 0 is paused. Continue it or cancel it.']);
});

it('skips the numbers that the old cluster may have given out after the backup', () => {
  const { tables, index } = restore('a', [1]);
  expect([index, tables.next.producer]).toEqual([10_000_000_050, 10_000_000_002]);
  expect(tables.next.subscription).toBeGreaterThan(1_000_000);
  expect(tables.writers.get('shop')).toMatchObject({ producerId: 1, epoch: 1_000_003 });
  expect(tables.access.batches.size).toBe(0);
});

it('gives the same cluster id only for the same backup and nodes', () => {
  const all = [restore('a', [1]), restore('a', [1]), restore('b', [1]), restore('a', [1, 2])];
  const found = all.map(({ tables }) => tables.clusterId);
  expect(found.map((id) => found.indexOf(id))).toEqual([0, 0, 2, 3]);
});

it('gives another cluster id than a program of feature level 7, which raises no tokens', () => {
  const atLevel7 = sha256(JSON.stringify(['a', [1], []])).slice(0, 32);
  expect(restore('a', [1]).tables.clusterId).not.toBe(atLevel7);
});

it('raises the fencing tokens once, by the time of the first registration', () => {
  const offsetAfter = (times: readonly number[], generationOffset?: number, featureLevel = 0) => {
    const { tables } = restore('a', [1], Object.assign(new MetaTables(), { generationOffset }));
    tables.featureLevel = featureLevel;
    for (const restoredAt of times)
      executeCommand(tables, { type: 'registerNode', id: 1, ...START, restoredAt } as never, 1 as Index);
    expect(tables.nodes.get(1 as NodeId)).not.toHaveProperty('restoredAt');
    return tables.generationOffset;
  };
  expect(offsetAfter([5_000, 9_000])).toBe(5_000);
  expect(offsetAfter([5_000], 70_000)).toBe(71_000);
  // An earlier program has started this cluster, and some of its nodes may still run.
  expect(offsetAfter([5_000], undefined, 7)).toBeUndefined();
});
