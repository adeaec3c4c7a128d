import type { NodeId } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import { reportOf } from '../../../src/api/admin/node-report.ts';
import { FakeCluster } from '../fakes.ts';

it.each([
  ['ends', [false]],
  ['ends and returns', [false, true]],
])('leaves out a partition whose leadership %s while it is measured', async (_, changes) => {
  const cluster = new FakeCluster(1, 1);
  const context = cluster.context(1 as NodeId);
  const all = () => cluster.partitions.map((one, at) => one.asPartition(cluster.topic.id, at));
  const partitions = { ...context.partitions, all };
  const led = async () => (await reportOf({ ...context, partitions }, {} as never)).partitions;
  expect(await led()).toHaveLength(1);
  for (const { dispatch } of cluster.partitions) {
    dispatch.figures = async () => {
      for (const leads of changes) dispatch.change(leads);
      return [];
    };
  }
  expect(await led()).toEqual([]);
});
