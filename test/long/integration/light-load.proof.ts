/**
 * The leaders of a topic with light load, on three real nodes. This file runs alone, because the
 * leaders spread only if it sends 30 MB a second.
 */
import { OrderedProducer } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { SteadyLoad } from '../../support/steady-load.ts';

it('gather on one node, then on another after its death, and spread under a heavy load', async () => {
  const cluster = await ProcessCluster.start();
  onTestFinished(() => cluster.destroy());
  await cluster.admin.topics.create({ name: 'light', partitions: 6 });
  const leaders = async () => {
    const { partitions } = await cluster.admin.topics.get('light');
    return [...new Set(partitions.map(({ leader }) => leader))];
  };
  const gathered = async (not: number) => {
    let found: number[] = [];
    const isGathered = async () => {
      found = await leaders();
      return found.length === 1 && found[0] !== 0 && found[0] !== not;
    };
    await expect.poll(isGathered, { timeout: 50_000, interval: 200 }).toBe(true);
    return found[0] as number;
  };
  await expect.poll(async () => (await leaders()).sort()).toEqual([1, 2, 3]);
  const producer = new OrderedProducer({ endpoints: cluster.endpoints });
  const load = new SteadyLoad(producer, 'light', 200);

  const first = await gathered(0);
  await cluster.kill(cluster.node(first));
  await gathered(first);

  // Each node knows a new group at once.
  const groups = ['new-1', 'new-2', 'new-3', 'new-4'];
  for (const [index, group] of groups.entries()) {
    await producer.send('light', { group, value: 'x' });
    const listed: string[] = [];
    for await (const route of cluster.admin.routes.list({ topic: 'light', prefix: 'new-' }))
      listed.push(route.group);
    expect(listed.sort()).toEqual(groups.slice(0, index + 1));
  }

  let large = 0;
  const value = Buffer.alloc(500_000);
  while ((await leaders()).filter((leader) => leader !== 0).length < 2) {
    await producer.send(
      'light',
      Array.from({ length: 8 }, () => ({ group: `g-${large++ % 100}`, value })),
    );
  }

  const { sent, failures } = await load.stop();
  await producer.close();
  expect(failures).toEqual([]);
  expect(await cluster.storedMessages('light')).toBe(sent + groups.length + large);
}, 120_000);
