/** What Drain and AdvanceClock wait for while a target refuses an emit, in virtual time. */
import { Cluster } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { expect, test, vi } from 'vitest';
import { NodeActivity } from '../../../../broker/src/node/testing/node-activity.ts';
import { clientPorts } from '../../../src/nodes/cut-transport.ts';
import { type ServingNode, SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';

const NODE = 1 as NodeId;

test.each(['its group', 'all groups'])('waits for a refused emit that has stopped %s', async (stopped) => {
  const random = new Random('node activity');
  const world = new SimulatedCluster(random.fork('world'));
  const { scheduler } = world;
  world.start(NODE, [NODE], []);
  const run = async () => {
    await scheduler.sleep(5_000);
    const cluster = new Cluster({ ...clientPorts(world, [NODE], random.fork('client')), quiet: true });
    const { subscriptions, topics } = cluster.admin;
    const producer = cluster.producer();
    await topics.create({ name: 'full', partitions: 1, groupsMax: 1 });
    await topics.create({ name: 'jobs', partitions: 1 });
    await subscriptions.create({ topic: 'jobs', name: 'run', steps: true, emitsTo: ['full'] });
    // A timer that is due within a minute keeps its group awake.
    await producer.schedule('full', { group: 'first', after: '55s', value: 'v' });
    void cluster
      .consumer({ topic: 'jobs', subscription: 'run', steps: true })
      .run((_message, step) => step.emit('full', { group: 'second', value: 'v' }));
    await producer.send('jobs', { group: 'a', value: 'v' });
    await scheduler.sleep(20_000);
    const activity = new NodeActivity(world.nodes.get(NODE) as ServingNode);
    if (stopped === 'all groups')
      for (const { outboxes } of activity.leaders) vi.spyOn(outboxes, 'isBlocked').mockReturnValue(true);
    await producer.send('jobs', { group: stopped === 'all groups' ? 'b' : 'a', value: 'v' });
    await scheduler.sleep(1_000);
    expect(await activity.openWork()).toEqual({
      text: 'group "second" refuses a step\'s send with TOO_MANY_GROUPS',
      isRefused: true,
    });
  };
  await scheduler.finish(run(), 100_000);
  expect(world.faults).toEqual([]);
});
