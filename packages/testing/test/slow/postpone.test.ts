/** Postponing with the client library, against the code of a real node. */
import { Postpone } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

async function setUp() {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 't', partitions: 1 });
  await cluster.admin.subscriptions.create({ topic: 't', name: 's', maxDeliveries: 1 });
  const producer = cluster.producer();
  for (const value of ['1', '2', '3']) await producer.send('t', { group: 'a', value });
  const consumer = () => cluster.consumer({ topic: 't', subscription: 's' });
  return { broker, cluster, consumer, explain: () => cluster.admin.groups.get('t', 's', 'a') };
}

it('postpones the rest of a task as a whole, and reports no failure', async () => {
  const { broker, consumer } = await setUp();
  const seen: string[] = [];
  const worker = consumer();
  for (const name of ['failed', 'refused', 'leaseLost'] as const)
    worker.events.on(name, () => seen.push(name));
  void worker.run(
    (messages) => {
      seen.push(`${messages.map(({ sequence }) => sequence)}#${messages[0].attempt}`);
      if (seen.length === 2) messages[0].ack();
      if (seen.length < 3) throw new Postpone('10s');
    },
    { messagesPerTask: 3 },
  );
  await broker.advance('9s');
  expect(seen).toHaveLength(1);
  await broker.advance('12s');
  expect(seen).toEqual(['1,2,3#1', '1,2,3#1', '2,3#1']);
});

it.each(['throws', 'calls'])('postpones for a typed handler that %s', async (how) => {
  const { broker, cluster, explain } = await setUp();
  const schema = {
    '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) },
  } as const;
  void cluster
    .topic('t', { schema })
    .consumer({ subscription: 's' })
    .run((message) => {
      if (how === 'throws') throw new Postpone('1m', '429');
      message.postpone('1m', '429');
    });
  await broker.advance('1s');
  expect(await explain()).toMatchObject({ state: 'delayed', why: '429', failures: 0, settledSequence: 0 });
});

it('keeps the time that has passed through a restart, and counts the head as the oldest message', async () => {
  const { broker, cluster, consumer, explain } = await setUp();
  const loop = consumer();
  for await (const message of loop) {
    message.postpone('10m', '429');
    break;
  }
  await loop.close();
  await broker.advance('8m');
  await broker.restart();
  await broker.advance('110s');
  expect(await explain()).toMatchObject({ state: 'delayed', why: '429', failures: 0 });
  const { partitions } = await cluster.admin.subscriptions.get('t', 's');
  expect(partitions[0]?.oldestUnsettledMs).toBeGreaterThan(500_000);
  await broker.advance('90s');
  expect(await explain()).toMatchObject({ state: 'ready' });
});
