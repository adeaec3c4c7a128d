import { expect, onTestFinished, test } from 'vitest';
import { type NodeProcess, until } from '../../../scripts/lib/node-process.mjs';
import { CheckedLoad } from '../../support/checked-load.ts';
import { startReady } from '../../support/operator.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';

test('3 nodes become 5, then 3 new ones, under load and with a kill in each phase', async () => {
  const cluster = await ProcessCluster.start();
  onTestFinished(() => cluster.destroy());
  const { admin } = cluster;
  const load = await CheckedLoad.start(cluster, 20_000);
  const phase = async (victim: NodeProcess, goal: string): Promise<void> => {
    await until('a replica is relocated', 60_000, async () =>
      (await cluster.admin.operations.list()).some(
        ({ kind, endedMs }) => kind === 'moveReplica' && endedMs === 0,
      ),
    );
    await cluster.kill(victim);
    await startReady(cluster, victim);
    await until(`the nodes are ${goal}`, 120_000, async () => {
      const { nodes, settled } = await admin.nodes.list();
      return (
        settled && nodes.every(({ replicas }) => replicas >= 4) && nodes.map(({ id }) => id).join() === goal
      );
    });
  };

  for (const id of [4, 5]) await admin.nodes.add(id, await cluster.launchNew());
  await phase(await cluster.metaLeader(), '1,2,3,4,5');
  for (const id of [1, 2]) await admin.nodes.remove(id);
  await phase(cluster.node(4), '3,4,5');
  await admin.nodes.add(6, await cluster.launchNew());
  await admin.nodes.remove(3);
  await phase(cluster.node(5), '4,5,6');
  await Promise.all([1, 2, 3].map((id) => cluster.node(id).ended));

  const report = await load.stop();
  // Its longest pause depends on the machine. packages/testkit/test/timing holds that limit.
  console.log(report);
  expect(report.wrong).toEqual([]);
  expect(cluster.unexpectedEnds).toEqual(Array(3).fill(expect.stringContaining('"msg":"stopped"')));
}, 400_000);
