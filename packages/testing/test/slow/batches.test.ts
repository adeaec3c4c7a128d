/** What only a TypeScript consumer has of batches. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { TestBroker } from '../../src/index.ts';

/** The first letter of each value is its group. */
async function setUp(...values: string[]) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 't', partitions: 1 });
  await cluster.admin.subscriptions.create({ topic: 't', name: 's' });
  const messages = values.map((value) => ({ group: value.charAt(0), value: value.slice(1) }));
  if (values.length > 0) await cluster.producer().send('t', messages);
  const consumer = cluster.consumer({ topic: 't', subscription: 's' });
  const failures: unknown[] = [];
  consumer.events.on('connected', () => {}).on('failed', ({ error }) => failures.push(error));
  const explain = (group: string) => cluster.admin.groups.get('t', 's', group);
  return { cluster, consumer, failures, explain };
}

it('a value that does not fit the schema is rejected alone, and no handler sees it', async () => {
  const { cluster, explain } = await setUp('a1', 'b2', 'b"x"', 'b4', 'c5');
  const consumer = cluster.topic('t', { schema: z.number() }).consumer({ subscription: 's' });
  for (const name of ['connected', 'failed', 'parked'] as const) consumer.events.on(name, () => {});
  const seen: number[] = [];
  void consumer.run((messages) => seen.push(...messages.map(({ value }) => value)), { batch: 10 });
  await vi.waitFor(async () =>
    expect(await explain('b')).toMatchObject({ state: 'parked', settledSequence: 1 }),
  );
  await vi.waitFor(() => expect(seen.sort()).toEqual([1, 2, 5]));
  await consumer.close();
});

it('a handler that postpones each message itself starts no search', async () => {
  const { consumer, explain, failures } = await setUp('a1', 'a2', 'b1', 'c1');
  let calls = 0;
  void consumer.run(
    (messages) => {
      calls++;
      for (const message of messages) if (!message.settled) message.postpone('1h');
      messages[0].signal.throwIfAborted();
    },
    { batch: 10 },
  );
  await vi.waitFor(async () => expect((await explain('c')).state).toBe('delayed'));
  await consumer.close();
  expect([calls, failures, (await explain('a')).settledSequence]).toEqual([1, [], 0]);
});

it('reports a batch that fails although none of its messages does', async () => {
  const { consumer, failures, explain } = await setUp('a1', 'b1', 'c1', 'd1');
  const batches: unknown[] = [];
  consumer.events.on('batchFailed', (event) => batches.push(event));
  void consumer.run((messages) => (messages.splice(0).length > 2 ? new Error('too many rows') : null), {
    batch: 10,
  });
  await vi.waitFor(() => expect(batches).toHaveLength(1));
  await consumer.close();
  expect([failures, batches]).toEqual([[], [{ topic: 't', messages: 4, error: new Error('too many rows') }]]);
  expect(await explain('d')).toMatchObject({ settledSequence: 1, failures: 0 });
});

it('refuses a batch with tasks or steps, and says what replaces compact and filter', async () => {
  const { cluster, consumer } = await setUp();
  const { topics, subscriptions } = cluster.admin;
  const stepping = cluster.consumer({ topic: 't', subscription: 's', steps: true });
  const calls = [
    [() => consumer.run(() => {}, { batch: 10, messagesPerTask: 2 } as never), 'give only one'],
    [() => consumer.run(() => {}, { batch: 10_001 }), 'from 1 to 10000'],
    [() => stepping.run(() => {}, { batch: 10 }), 'a step is for one group'],
    [() => consumer.run(() => {}, { filter: 'x' } as never), 'use an `if`'],
    [() => subscriptions.create({ topic: 't', name: 'f', filter: 'x' } as never), 'use an `if`'],
    [() => topics.create({ name: 'c', compact: true } as never), 'the state of a step'],
  ] as const;
  for (const [call, text] of calls)
    await expect(call()).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
      message: expect.stringContaining(text),
    });
});
