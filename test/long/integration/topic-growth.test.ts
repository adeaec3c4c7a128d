/**
 * A topic gets more partitions while processes produce and consume and a node is killed: nothing is
 * lost, stored twice, or out of order in its group.
 */
import { Reader } from '@seriatim/client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TopicLoad } from '../../support/topic-load.ts';

const TOPIC = 'orders';
const BEFORE = 3;
const AFTER = 12;
let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start();
});
afterAll(async () => {
  await cluster?.destroy();
});

it('grows from 3 to 12 partitions under load while a node is killed', async () => {
  await cluster.admin.topics.create({ name: TOPIC, partitions: BEFORE, replicas: 3 });
  const load = await TopicLoad.start(cluster, TOPIC);
  try {
    const victim = await cluster.metaLeader();
    const growth = cluster.admin.topics.alter(TOPIC, { partitions: AFTER });
    await cluster.kill(victim);
    expect(await growth).toMatchObject({ partitions: AFTER });
    await load.pass(50);
    cluster.launch(victim);
    await cluster.ready();
    await load.end();
  } finally {
    await load.destroy();
  }
  const stored = new Map<string, string[]>();
  const reader = new Reader({ cluster: cluster.cluster });
  for await (const { group, value } of reader.read({ topic: TOPIC, untilEnd: true })) {
    stored.set(group, [...(stored.get(group) ?? []), value.toString()]);
  }
  expect(stored).toEqual(load.sent);
  const { partitions } = await cluster.admin.topics.get(TOPIC);
  expect(partitions.map(({ groups }) => groups > 0)).toEqual(Array.from({ length: AFTER }, () => true));
  await expect(cluster.admin.topics.alter(TOPIC, { partitions: BEFORE })).rejects.toMatchObject({
    code: 'INVALID_PARTITION_COUNT',
  });
});
