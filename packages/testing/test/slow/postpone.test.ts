/** Postponing with the client library, against the code of a real node. */
import { Postpone } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

async function setUp(settings = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 't', partitions: 1 });
  await cluster.admin.subscriptions.create({ topic: 't', name: 's', maxDeliveries: 1, ...settings });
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

it.each([
  { steps: false, messagesPerTask: 1 },
  { steps: false, messagesPerTask: 3 },
  { steps: true, messagesPerTask: 1 },
  { steps: true, messagesPerTask: 3 },
])('parks a group behind a circuit breaker: %j', async ({ steps, messagesPerTask }) => {
  const { broker, cluster, explain } = await setUp({ steps, maxDeliveries: 3, backoff: '10ms' });
  const worker = cluster.consumer({ topic: 't', subscription: 's', steps });
  for (const name of ['failed', 'parked'] as const) worker.events.on(name, () => {});
  let closesAt = 0;
  const handler = (): void => {
    if (broker.now < closesAt) throw new Postpone('2s', 'open');
    closesAt = broker.now + 3_000;
    throw new Error('HTTP 503');
  };
  void worker.run(handler, { messagesPerTask });
  await broker.advance('20s');
  expect(await explain()).toMatchObject({ state: 'parked', failures: 3, settledSequence: 0 });
});

it.each([
  { steps: false, trouble: 'fails' },
  { steps: true, trouble: 'fails' },
  { steps: true, trouble: 'crashes' },
])('gives a handler that waits for a full task one again: %j', async ({ steps, trouble }) => {
  const { broker, cluster, explain } = await setUp({ steps, lease: '5s' });
  const sizes: number[] = [];
  const start = (): void => {
    const worker = cluster.consumer({ topic: 't', subscription: 's', steps });
    worker.events.on('failed', () => {});
    const handler = (messages: readonly unknown[]): unknown => {
      if (sizes.push(messages.length) > 1) return messages.length < 3 && new Postpone('1m', 'not full');
      return trouble === 'fails' ? new Error('no driver') : broker.crashConsumer(worker).then(start);
    };
    worker.run(handler, { messagesPerTask: 3 }).catch(() => {});
  };
  start();
  await broker.advance('5m');
  expect(sizes).toEqual([3, 1, 1, 1, 3]);
  expect(await explain()).toMatchObject({ settledSequence: 3 });
});

it('does not count postponed time for retryFor', async () => {
  const { broker, consumer, explain } = await setUp({ retryFor: '1m' });
  const worker = consumer();
  for (const name of ['failed', 'parked'] as const) worker.events.on(name, () => {});
  let calls = 0;
  void worker.run(() => Promise.reject(++calls === 2 ? new Postpone('1h') : new Error('HTTP 503')));
  await broker.advance('30m');
  await broker.restart();
  await broker.advance(30 * 60_000 + 30_000);
  expect(calls).toBeGreaterThan(3);
  expect(await explain()).toMatchObject({ state: 'delayed', failures: calls - 1 });
  await broker.advance('2m');
  expect(await explain()).toMatchObject({ state: 'parked' });
});

it.each([
  [undefined, [1, 2, 2]],
  [false, [1, 2, 1]],
])('passes on keepFailures: %s of a typed message', async (keepFailures, expected) => {
  const { broker, cluster } = await setUp({ maxDeliveries: 3 });
  const schema = {
    '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) },
  } as const;
  const attempts: number[] = [];
  void cluster
    .topic('t', { schema })
    .consumer({ subscription: 's' })
    .run((message) => {
      if (attempts.push(message.attempt) === 1) message.nack({ delay: 10 });
      else message.postpone('2s', '429', { keepFailures });
    });
  await broker.advance('3s');
  expect(attempts).toEqual(expected);
});

it.each([
  [false, 0],
  [true, 1],
])(
  'counts no failure for a postponement between two streams; keepFailures: %s',
  async (keepFailures, failures) => {
    const { broker, consumer, explain } = await setUp({ maxDeliveries: 2 });
    const worker = consumer();
    const messages = worker[Symbol.asyncIterator]();
    (await messages.next()).value?.nack({ delay: 0 });
    const { value: message } = await messages.next();
    await worker.flush();
    await broker.restart();
    expect(message?.postpone('1m', '429', { keepFailures })).toBe(true);
    await broker.advance('5s');
    expect(await explain()).toMatchObject({ state: 'delayed', failures });
  },
);
