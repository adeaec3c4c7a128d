/**
 * Consumers on nodes whose disks are too full for messages: what is stored flows and is settled, a
 * dead letter waits.
 */
import { Cluster, type ConsumedMessage, OrderedProducer, Reader, SeriatimError } from '@seriatim/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { unsettled, untilSettled } from '../../../support/subscriptions.ts';

const TOPIC = 'payments';
const WAIT_MILLISECONDS = 30_000;
let cluster: ProcessCluster;

beforeAll(async () => {
  // Nodes that stop together wait in vain to hand their leaderships over.
  cluster = await ProcessCluster.start({ settings: { shutdownMilliseconds: 2_000 } });
});

afterAll(async () => {
  await cluster?.destroy();
});

/** Starts all nodes anew with this minimum of free space. */
async function restartWith(settings: Readonly<Record<string, unknown>>): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => cluster.stop(node)));
  for (const node of cluster.nodes) node.settings = { ...node.settings, ...settings };
  await cluster.startAll();
}

const refusalOf = (producer: OrderedProducer): Promise<SeriatimError | null> =>
  producer.send(TOPIC, { group: 'healthy-0', value: '3' }, { timeout: 5_000 }).then(
    () => null,
    (error: SeriatimError) => error,
  );

describe('a full disk', () => {
  it('of one node stops nobody: the others lead', async () => {
    await cluster.admin.topics.create({ name: 'flows', partitions: 8, replicas: 3 });
    const [first] = cluster.nodes;
    if (first === undefined) throw new Error('no node');
    const before = first.settings;
    const restartFirst = async (settings: typeof before): Promise<void> => {
      await cluster.stop(first);
      first.settings = settings;
      await cluster.startAll();
    };
    await restartFirst({ ...before, freeSpace: { produceBytesMin: 2 ** 52 } });
    // Longer than it takes until a node that came back is given leaderships.
    const end = performance.now() + 8_000;
    const producer = new OrderedProducer({ cluster: cluster.cluster });
    let longest = 0;
    for (let sent = 0; performance.now() < end; sent++) {
      const began = performance.now();
      await producer.send('flows', { group: `g${sent % 50}`, value: 'x' });
      longest = Math.max(longest, performance.now() - began);
    }
    // This depends on the machine. packages/testkit/test/timing holds its limit.
    console.log(`the longest send took ${Math.round(longest)} ms`);
    await producer.close();
    await restartFirst(before);
  });

  it('takes no message and no dead letter, but settles what is there, and goes on when there is space', async () => {
    const { admin, endpoints } = cluster;
    const [endpoint = ''] = endpoints;
    for (const name of [TOPIC, 'dead']) await admin.topics.create({ name, partitions: 2, replicas: 3 });
    await admin.subscriptions.create({
      topic: TOPIC,
      name: 's',
      maxDeliveries: 2,
      backoff: 1,
      poisonPolicy: 'skip',
      deadLetterTopic: 'dead',
    });
    const producer = new OrderedProducer({ cluster: cluster.cluster });
    const poisoned = ['1', 'bad', '3'].map((value) => ({ value }));
    await producer.sendMessageGroupBatch(TOPIC, 'poisoned', poisoned);
    for (let group = 0; group < 20; group++) {
      await producer.sendMessageGroupBatch(TOPIC, `healthy-${group}`, [{ value: '1' }, { value: '2' }]);
    }

    await restartWith({ freeSpace: { produceBytesMin: 2 ** 52 } });
    const refused = await refusalOf(producer);
    expect(refused).toBeInstanceOf(SeriatimError);
    expect(refused).toMatchObject({ code: 'DISK_FULL' });
    // A retry that is on its way at the deadline has an unknown outcome. This client makes none.
    const once = new Cluster({ endpoints, backoff: { first: 60_000, max: 60_000 } });
    const certain = await refusalOf(new OrderedProducer({ cluster: once })).finally(() => once.close());
    expect(certain).toMatchObject({ code: 'DISK_FULL', outcome: 'not-applied' });

    const handled = new Map<string, string[]>();
    const consumer = cluster.cluster.consumer({ topic: TOPIC, subscription: 's' });
    const running = consumer.run(({ group, value }: ConsumedMessage) => {
      if (value.toString() === 'bad') throw new Error('cannot be handled');
      handled.set(group, [...(handled.get(group) ?? []), value.toString()]);
    });
    await until(
      'all that is healthy is settled',
      WAIT_MILLISECONDS,
      async () => (await unsettled(endpoint, TOPIC, 's')) === 2,
    );
    const explain = () => admin.groups.get(TOPIC, 's', 'poisoned');
    await until('an attempt at the letter is refused', WAIT_MILLISECONDS, async () =>
      (await explain()).next.includes('DISK_FULL'),
    );
    expect(await explain()).toMatchObject({
      state: 'dead-lettering',
      settledSequence: 1,
      lastSequence: 3,
      failures: 2,
    });

    await restartWith({ freeSpace: {} });
    await untilSettled(endpoints, TOPIC, 's', WAIT_MILLISECONDS);
    await consumer.close();
    await running;
    expect(handled.get('poisoned')).toEqual(['1', '3']);
    const letters: string[] = [];
    const reader = new Reader({ cluster: cluster.cluster });
    for await (const { value } of reader.read({ topic: 'dead', untilEnd: true }))
      letters.push(value.toString());
    expect(letters).toEqual(['bad']);
    await producer.close();
  });
});
