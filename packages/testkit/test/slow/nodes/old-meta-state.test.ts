/** What an unfit node answers from its old meta state, on whole nodes in virtual time. */
import type { NodeId } from '@seriatim/multiraft';
import { requestFromJson, toRefusal } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import type { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { onThreeNodes } from '../../support/node-scenario.ts';

const [VICTIM, ...OTHERS] = [1, 2, 3] as [NodeId, NodeId, NodeId];
const FAULTS = ['cut off', 'stalled'] as const;

async function strike(world: SimulatedCluster, fault: (typeof FAULTS)[number]): Promise<void> {
  if (fault === 'stalled') world.disk(VICTIM).stall(600_000);
  for (const other of fault === 'cut off' ? OTHERS : []) {
    world.network.cut(VICTIM, other);
    world.network.cut(other, VICTIM);
  }
  await world.scheduler.sleep(3_000);
}

/** The code with which the victim refuses a call. */
async function refusalOf(world: SimulatedCluster, name: 'MoveGroups' | 'ResolveGroup', fields: object) {
  const node = world.nodes.get(VICTIM);
  const request = requestFromJson(name, JSON.stringify(fields));
  return node?.answer(name, request as never, node.process.clock.now() + 10_000).then(
    () => 'none',
    (error: unknown) => toRefusal(error).code,
  );
}

it.each(FAULTS)('lists have what was just created, although a node is %s', (fault) =>
  onThreeNodes(async ({ world }, connect) => {
    const { admin } = connect();
    await strike(world, fault);
    await admin.topics.create({ name: 'new', partitions: 1 });
    await admin.subscriptions.create({ topic: 'new', name: 'fresh' });
    // New clients have not learned to avoid the node, and each call goes to the next node.
    const [first, second] = [connect().admin, connect().admin];
    for (let turn = 0; turn < 3; turn++) {
      expect((await first.topics.list()).map(({ name }) => name)).toContain('new');
      expect((await second.subscriptions.list()).map(({ name }) => name)).toContain('fresh');
    }
  }),
);

it('the last node of a cluster still lists its topics', () =>
  onThreeNodes(async ({ world }, connect) => {
    const { admin } = connect();
    await admin.topics.create({ name: 'known', partitions: 1 });
    await world.scheduler.sleep(500);
    for (const node of OTHERS) world.kill(node);
    for (let turn = 0; turn < 3; turn++)
      expect((await admin.topics.list({ timeout: '5s' })).map(({ name }) => name)).toContain('known');
  }));

it('a node that is behind refuses nothing for good', () =>
  onThreeNodes(async ({ world }, connect) => {
    const cluster = connect();
    const { admin } = cluster;
    await admin.topics.create({ name: 't', partitions: 2 });
    await admin.subscriptions.create({ topic: 't', name: 's' });
    await cluster.producer().send('t', { group: 'g', value: 'x' });
    const pin = { topic: 't', group: 'g', partition: 0 };
    await world.call(({ answer }, end) => answer('PinGroup', { ...pin, unpin: false }, end));
    await world.scheduler.sleep(500);
    await strike(world, 'stalled');
    const other = world.nodes.get(OTHERS[0]);
    await other?.answer('PinGroup', { ...pin, unpin: true }, other.process.clock.now() + 10_000);
    await world.scheduler.sleep(2_000);
    const move = await refusalOf(world, 'MoveGroups', { topic: 't', groups: ['g'], toPartition: 1 });
    const resolve = await refusalOf(world, 'ResolveGroup', { topic: 't', name: 's', resolution: 1 });
    expect({ move, resolve }).toEqual({ move: 'NOT_READY', resolve: 'NOT_READY' });
  }));
