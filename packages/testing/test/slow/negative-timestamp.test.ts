/** A time stamp before 1970 takes ten bytes, more than any other number in a message. */
import { Cluster } from '@seriatim/client';
import { WireReader } from '@seriatim/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

async function setUp(): Promise<TestBroker> {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  await broker.cluster.admin.topics.create({ name: 't', partitions: 1 });
  await broker.cluster.admin.subscriptions.create({ topic: 't', name: 's' });
  return broker;
}

it('a consumer handles a message with a negative time stamp, and the other groups', async () => {
  const broker = await setUp();
  const producer = broker.cluster.producer();
  await producer.send('t', { group: 'odd', value: 'x', producerTimestamp: -1 });
  await producer.send('t', { group: 'healthy', value: 'x' });
  const seen: Record<string, number> = {};
  void broker.cluster.consumer({ topic: 't', subscription: 's' }).run(({ group, producerTimestamp }) => {
    seen[group] = producerTimestamp;
  });
  await broker.drain();
  expect(seen).toEqual({ odd: -1, healthy: 0 });
});

it('the producer writes the group before a negative or huge time stamp, and otherwise last', async () => {
  const { clientOptions } = await setUp();
  const orders: number[][] = [];
  const connect = (address: string) => {
    const connection = clientOptions.transport?.connect(address);
    if (connection === undefined) throw new Error('the test broker has no transport');
    const send = connection.orderedProduce.bind(connection);
    connection.orderedProduce = (request, timeout) => {
      for (const reader = new WireReader(request); !reader.done; ) {
        const tag = reader.varint();
        if (tag === 0x7a) orders.push(fieldNumbers(reader.delimited()));
        else reader.skip(tag & 7);
      }
      return send(request, timeout);
    };
    return connection;
  };
  const cluster = new Cluster({ ...clientOptions, transport: { connect } });
  onTestFinished(() => cluster.close());
  await cluster.producer().send('t', [
    { group: 'g', value: 'x', producerTimestamp: -1 },
    { group: 'g', value: 'x', producerTimestamp: Number.MAX_SAFE_INTEGER },
    { group: 'g', value: 'x'.repeat(300), producerTimestamp: Number.MIN_SAFE_INTEGER },
    { group: 'g', value: 'x' },
    { group: 'g', value: 'x', producerTimestamp: 2 ** 53 },
  ]);
  expect(orders).toEqual([
    [3, 2, 4],
    [2, 4, 3],
    [3, 2, 4],
    [2, 3],
    [3, 2, 4],
  ]);
});

it.each([
  [1.7e18, 1.7e18],
  [-(2 ** 63), -(2 ** 63)],
  [2 ** 63, 2 ** 63 - 1_024],
])('a step passes on a message with the time stamp %d', async (producerTimestamp, expected) => {
  const broker = await setUp();
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 'out', partitions: 1 });
  await cluster.admin.subscriptions.delete('t', 's');
  await cluster.admin.subscriptions.create({ topic: 't', name: 'steps', steps: true, emitsTo: ['out'] });
  await cluster.admin.subscriptions.create({ topic: 'out', name: 's' });
  await cluster.producer().send('t', { group: 'g', value: 'x', producerTimestamp });
  const seen: number[] = [];
  void cluster
    .consumer({ topic: 't', subscription: 'steps', steps: true })
    .run((message, step) => step.emit('out', message));
  void cluster.consumer({ topic: 'out', subscription: 's' }).run((message) => {
    seen.push(message.producerTimestamp);
  });
  await broker.drain();
  expect(seen).toEqual([expected]);
});

function fieldNumbers(message: Buffer): number[] {
  const numbers: number[] = [];
  for (const reader = new WireReader(message); !reader.done; ) {
    const tag = reader.varint();
    numbers.push(tag >> 3);
    reader.skip(tag & 7);
  }
  return numbers;
}
