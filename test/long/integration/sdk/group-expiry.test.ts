import { OrderedProducer } from '@seriatim/client';
import { expect, it } from 'vitest';
import { onEachTarget } from '../../../support/sdk-target.ts';

const GROUPS_MAX = 600;

onEachTarget((target) => {
  async function groups(topic: string): Promise<number> {
    const { partitions } = await target.admin.topics.get(topic);
    return partitions.reduce(
      (sum, partition) => sum + partition.groups + partition.sleepingGroups + Number(partition.silent),
      0,
    );
  }

  it('lets any number of groups pass through a topic, over a change of leaders', async () => {
    const settings = {
      retention: '500ms',
      groupTtl: '500ms',
      cleanupInterval: '100ms',
      groupsMax: GROUPS_MAX,
    };
    await target.admin.topics.create({ name: 'orders', partitions: 2, replicas: 3, ...settings });
    const producer = new OrderedProducer({ cluster: target.cluster });
    for (let wave = 0; wave < 5; wave++) {
      const messages = Array.from({ length: GROUPS_MAX }, (_, order) => ({
        group: `order-${wave}-${order}`,
        value: 'x',
      }));
      await producer.sendOrderedMessages('orders', messages);
      if (wave === 2) await target.killLeader('orders', 0);
      await target.until('the end of all groups', 30_000, async () => (await groups('orders')) === 0);
      if (wave === 2) await target.startAll();
    }
    // A group that ended begins again at sequence 1, in a higher epoch of its route.
    const again = await producer.sendSingleOrderedMessage('orders', 'order-0-0', undefined, 'again');
    expect(again.sequence).toBe(1);
    await producer.close();
  });

  it('changes the settings of a topic while it is used', async () => {
    const producer = new OrderedProducer({ cluster: target.cluster });
    // With a size limit, no group goes to sleep within ten minutes.
    const limits = { groupsMax: 2, retentionBytes: 2 ** 30 };
    await target.admin.topics.create({ name: 'small', partitions: 1, replicas: 3, ...limits });
    for (const group of ['a', 'b']) await producer.sendSingleOrderedMessage('small', group, undefined, '1');
    const refused = producer.sendSingleOrderedMessage('small', 'c', undefined, '1');
    await expect(refused).rejects.toMatchObject({ code: 'TOO_MANY_GROUPS' });
    expect(await target.admin.topics.alter('small', { groupsMax: 3 })).toMatchObject({ groupsMax: 3 });
    producer.resumeGroup('small', 'c');
    expect((await producer.sendSingleOrderedMessage('small', 'c', undefined, '2')).sequence).toBe(1);
    await expect(target.admin.topics.alter('none', { groupsMax: 3 })).rejects.toMatchObject({
      code: 'UNKNOWN_TOPIC',
    });
    await producer.close();
  });
});
