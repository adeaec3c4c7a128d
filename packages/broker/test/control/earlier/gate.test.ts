import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { whyGated } from '../../../src/control/earlier/gate.ts';
import { passGateWithout } from '../../../src/control/earlier/gated-recovery.ts';
import { decodeCommand } from '../../../src/meta/command-codec.ts';
import { FEATURE_LEVEL, FLOOR_LEVEL } from '../../../src/meta/levels.ts';
import { ids, topicCommand } from '../../meta/fakes.ts';
import { FakeCluster } from '../cluster.ts';

function register(cluster: FakeCluster, id: number, featureLevel: number, bootNumber = 0): void {
  const start = { clientAddress: '', peerAddress: `p${id}`, pid: id, bootNumber, featureLevel };
  cluster.meta.apply({ type: 'registerNode', id: id as NodeId, ...start });
}

/** Three nodes of an earlier release, with a topic whose creation has not ended. */
function clusterAt(level: number, leader: number): FakeCluster {
  const cluster = new FakeCluster(3);
  cluster.meta.lead(leader);
  cluster.meta.apply({ type: 'form', clusterId: 'c', nodes: ids(3) });
  for (const id of ids(3)) register(cluster, id, level);
  cluster.meta.apply({ type: 'raiseFeatureLevel', level });
  cluster.meta.apply(topicCommand('orders', 2, 3));
  return cluster;
}

const openReplicas = (cluster: FakeCluster): number[] => [...cluster.open.values()].map(({ size }) => size);

test.each([2, 7, 8, 9])(
  'at level %i, new nodes only register until the last node is upgraded',
  async (level) => {
    const cluster = clusterAt(level, 1);
    const { log } = cluster.meta;
    const before = log.length;
    cluster.startServices(2);
    await cluster.clock.pass(30_000);
    const state = cluster.meta.state(1);
    expect([state.featureLevel, cluster.service(1).ready, openReplicas(cluster)]).toEqual([
      level,
      false,
      [0, 0, 0],
    ]);
    expect(whyGated(state)).toContain('It waits for node 3.');
    // An earlier release would stop at a command that it does not know, and ignore a fence.
    const written = log.slice(before).map(({ data }) => decodeCommand(data));
    expect(written.map(({ type }) => type)).toEqual(['registerNode', 'registerNode']);
    expect(written.filter((command) => 'attempts' in command)).toEqual([]);

    register(cluster, 3, FLOOR_LEVEL, 1);
    await cluster.clock.pass(1_000);
    expect([state.featureLevel, cluster.service(1).ready, openReplicas(cluster)]).toEqual([
      FLOOR_LEVEL,
      true,
      [2, 2, 0],
    ]);
  },
);

test('one new node raises the level under a meta leader of the previous release', async () => {
  const cluster = clusterAt(9, 3);
  for (const id of ids(3)) register(cluster, id, FLOOR_LEVEL);
  cluster.startServices(1);
  await cluster.clock.pass(1_000);
  expect([cluster.meta.state(3).featureLevel, cluster.service(1).ready]).toEqual([FLOOR_LEVEL, true]);
});

test('a new cluster names the node that has not started, and then begins at the newest level', async () => {
  const cluster = new FakeCluster(3);
  cluster.meta.lead(1);
  cluster.startServices(2);
  await cluster.clock.pass(5_000);
  expect(cluster.service(1).ready).toBe(false);
  expect(whyGated(cluster.meta.state(1))).toBe('the cluster is new, and waits for the first start of node 3');
  register(cluster, 3, FEATURE_LEVEL);
  await cluster.clock.pass(1_000);
  expect([cluster.meta.state(1).featureLevel, cluster.service(1).ready]).toEqual([FEATURE_LEVEL, true]);
});

test('a recovery that finds another old node leaves the gate shut for the lost one', async () => {
  const cluster = clusterAt(9, 1);
  cluster.startServices(1);
  const passed = passGateWithout(cluster.service(1).context, [3 as NodeId], cluster.clock.now() + 5_000);
  const refused = expect(passed).rejects.toThrow('It waits for node 2 and node 3.');
  await cluster.clock.pass(6_000);
  await refused;
  register(cluster, 2, FEATURE_LEVEL, 1);
  await cluster.clock.pass(1_000);
  expect(cluster.meta.state(1).featureLevel).toBe(9);
});
