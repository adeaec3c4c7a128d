import { Cluster } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { expect, onTestFinished, test, vi } from 'vitest';
import { GroupDeletion } from '../../../../broker/src/partition/leader/operator/group-deletion.ts';
import { clientPorts } from '../../../src/nodes/cut-transport.ts';
import { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';

const IDS = [1, 2, 3] as NodeId[];

test('a deletion succeeds while another partition is down, whose reasons go when it is back', async () => {
  const forget = vi.spyOn(GroupDeletion.prototype, 'forgetReasons');
  onTestFinished(() => forget.mockRestore());
  const world = new SimulatedCluster(new Random('missed'));
  for (const id of IDS) world.start(id, IDS);
  const cluster = new Cluster({ ...clientPorts(world, IDS, new Random('client')), quiet: true });
  const { groups, routes, subscriptions, topics } = cluster.admin;
  const group = 'customer';
  const send = () => cluster.producer().send('t', { group, value: '' });
  const listed = async () => JSON.stringify(await subscriptions.listActions('t', 's'));
  const run = async (): Promise<void> => {
    await world.scheduler.sleep(5_000);
    await topics.create({ name: 't', partitions: 3, replicas: 1 });
    await subscriptions.create({ topic: 't', name: 's' });
    const consumer = cluster.consumer({ topic: 't', subscription: 's' });
    for (const event of ['connected', 'disconnected'] as const) consumer.events.on(event, () => {});
    void consumer.run(() => {});
    await send();
    const ended = await routes.get('t', group);
    await subscriptions.pause('t', 's', { group, why: 'secret' });
    await subscriptions.resume('t', 's', { group });
    await topics.alter('t', {
      groupTtl: '1s',
      cleanupInterval: '5s',
      retention: '10s',
      idWindow: '5s',
    });
    while ((await routes.get('t', group).catch((error) => error)).code !== 'UNKNOWN_GROUP')
      await world.scheduler.sleep(5_000);
    await topics.alter('t', { groupTtl: '1h', retention: '1h' });
    // This group takes the old partition, so the customer comes back to another.
    await cluster.producer().send('t', { group: 'neighbour', value: '' });
    await routes.move('t', ['neighbour'], ended.partition);
    expect((await send()).partition).not.toBe(ended.partition);
    expect(await listed()).toContain('secret');
    await subscriptions.pause('t', 's', { group, why: 'secret' });

    world.kill(ended.leader);
    await world.scheduler.sleep(10_000);
    expect(await groups.delete('t', group)).toMatchObject({ existed: true });
    // The command that deletes a stay removes its reasons by itself.
    expect(forget).not.toHaveBeenCalled();

    // No node remembers the call. The list hides the reasons until the partition has removed them.
    for (const id of IDS) world.kill(id);
    for (const id of IDS) world.start(id, IDS);
    expect(await listed()).not.toContain('secret');
    await world.scheduler.sleep(5_000);
    expect(forget).toHaveBeenCalledOnce();
    await routes.move('t', [group], ended.partition);
    await send();
    await subscriptions.pause('t', 's', { group, why: 'a new reason' });
    expect(await listed()).toContain('a new reason');
    expect(await listed()).not.toContain('secret');
  };
  await world.scheduler.finish(run(), 900_000);
  expect(world.faults).toEqual([]);
});
