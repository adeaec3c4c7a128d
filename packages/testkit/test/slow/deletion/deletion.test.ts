/** Deleting groups on whole nodes in virtual time. */
import type { Cluster } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import type { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { checkDeletions } from '../../deletion/deletion-scenario.ts';
import { rawFetch } from '../../deletion/raw-fetch.ts';
import { onThreeNodes } from '../../support/node-scenario.ts';

const nodeOf = (world: SimulatedCluster, id: number) => world.nodes.get(id as NodeId) ?? expect.unreachable();
const leaderOf = async ({ admin }: Cluster, partition: number): Promise<NodeId> =>
  (await admin.topics.get('t')).partitions[partition]?.leader as NodeId;

it('gives nobody the data of a deleted group, through kills, moves, new disks and a restore', () =>
  checkDeletions(1));

it('reads no deleted message from a leader that does not know that it was replaced', () =>
  onThreeNodes(async ({ world }, connect) => {
    const cluster = connect();
    await cluster.admin.topics.create({ name: 't', partitions: 1 });
    await cluster.producer().send('t', { group: 'a', value: 'secret' });
    const old = nodeOf(world, await leaderOf(cluster, 0));
    old.process.pause(8_000);
    await world.scheduler.sleep(5_000);
    const { answer, process } = nodeOf(world, (old.node % 3) + 1);
    await answer('DeleteGroup', { topic: 't', group: 'a', who: '', why: '' }, process.clock.now() + 2_000);
    expect(await rawFetch(old, { topic: 't', partition: 0 }).catch(() => [])).toEqual([]);
  }));

it('says "unknown" if an earlier stay does not answer, and a repeat finishes the deletion', () =>
  onThreeNodes(async (simulation, connect) => {
    const { world } = simulation;
    const cluster = connect();
    await cluster.admin.topics.create({ name: 't', partitions: 3, replicas: 1 });
    const { partition } = await cluster.producer().send('t', { group: 'a', value: 'old' });
    await cluster.admin.routes.move('t', ['a'], (partition + 1) % 3);
    await cluster.producer().send('t', { group: 'a', value: 'new' });
    const [earlier, present] = [
      await leaderOf(cluster, partition),
      await leaderOf(cluster, (partition + 1) % 3),
    ];
    expect(earlier).not.toBe(present);
    world.kill(earlier);
    await world.scheduler.sleep(3_000);
    await expect(cluster.admin.groups.delete('t', 'a')).rejects.toMatchObject({
      outcome: 'unknown',
      message: expect.stringContaining('repeat the call'),
    });
    await simulation.settle();
    const read = () =>
      rawFetch(nodeOf(world, 1), { topic: 't', group: 'a', followGroup: true, untilEnd: true });
    expect(await read()).toMatchObject([{ value: 'old' }]);
    expect(await cluster.admin.groups.delete('t', 'a')).toEqual({ existed: true, lastSequence: 2 });
    expect(await read()).toEqual([]);
  }));
