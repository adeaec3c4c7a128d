import { OrderedProducer } from '@seriatim/client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { pause } from '../../../scripts/lib/node-process.mjs';
import { ProcessCluster } from '../../support/process-cluster.ts';

const topic = 'orders';
let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start();
});

afterAll(async () => {
  await cluster?.destroy();
});

it('serves known groups without a meta leader, and new ones once it is back', async () => {
  // With one replica a partition works on while the majority of the nodes is dead.
  await cluster.admin.topics.create({ name: topic, partitions: 3, replicas: 1 });
  const producer = new OrderedProducer({ cluster: cluster.cluster });
  const send = (group: string, timeoutMilliseconds: number) =>
    producer.sendSingleOrderedMessage(topic, group, undefined, 'x', { timeout: timeoutMilliseconds });
  const first = await send('known', 30_000);
  const survivor = await cluster.leaderOf(topic, first.partition);
  const others = cluster.nodes.filter((node) => node !== survivor);
  await Promise.all(others.map((node) => cluster.kill(node)));

  expect(await send('known', 30_000)).toMatchObject({ partition: first.partition, sequence: 2 });
  // The survivor may have led the meta shard. Then it can't know whether the route was stored.
  await expect(send('impatient', 500)).rejects.toMatchObject({ retryable: true });
  const patient = send('patient', 90_000);
  await pause(1_000);
  for (const node of others) cluster.launch(node);

  expect(await patient).toMatchObject({ sequence: 1 });
  producer.resumeGroup(topic, 'impatient');
  expect(await send('impatient', 30_000)).toMatchObject({ sequence: 1 });
  expect(await send('known', 30_000)).toMatchObject({ partition: first.partition, sequence: 3 });
  await producer.close();
});
