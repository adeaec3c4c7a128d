import { expect, test } from 'vitest';
import { FakeMetaShard, registerNodes, topicCommand } from '../fakes.ts';

/** Replicas of later releases must compute the same ids from these clusters' logs. */
const ID_ONE = 411_847_696_921_921;
const ID_OTHER = 520_247_409_955_249;

function cluster(clusterId: string, level: number): FakeMetaShard {
  const meta = new FakeMetaShard(2);
  meta.apply({ type: 'form', clusterId, nodes: [] });
  registerNodes(meta, 1, 9);
  meta.apply({ type: 'raiseFeatureLevel', level });
  return meta;
}

function create(meta: FakeMetaShard, name: string): number | undefined {
  meta.apply(topicCommand(name, 1, 1));
  const id = meta.state(1).topic(name)?.id;
  expect(meta.state(2).topic(name)?.id).toBe(id);
  return id;
}

test('the first queues of two clusters have different ids', () => {
  const ids = ['one', 'other'].map((clusterId) => create(cluster(clusterId, 9), 'orders.fifo'));
  expect(ids).toEqual([ID_ONE, ID_OTHER]);
});

test('a queue that is created again gets another id, and other topics keep small ids', () => {
  const meta = cluster('one', 9);
  const first = create(meta, 'orders.fifo') as number;
  meta.apply({ type: 'deleteTopic', name: 'orders.fifo', token: 'delete', time: 1 });
  expect([create(meta, 'orders.fifo'), create(meta, 'orders')]).toEqual([first + 1, 3]);
});

test('a queue of feature level 8 has the id that older nodes give it, also after the upgrade', () => {
  const meta = cluster('one', 8);
  expect(create(meta, 'old.fifo')).toBe(1);
  meta.apply({ type: 'raiseFeatureLevel', level: 9 });
  expect([create(meta, 'old.fifo'), create(meta, 'new.fifo')]).toEqual([1, ID_ONE + 1]);
});
