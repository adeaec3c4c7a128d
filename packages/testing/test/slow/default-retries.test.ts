/** What a program sees while a subscription without settings retries. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { TestBroker } from '../../src/index.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

async function setUp() {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const orders = broker.cluster.topic('orders', { schema: z.int() });
  await orders.create();
  return { broker, orders };
}

function fail(): never {
  throw new Error('no such customer');
}

it.each([1, 100])('drain parks %i groups after an hour, in few attempts', async (count) => {
  const { broker, orders } = await setUp();
  await orders.createSubscription('billing');
  await orders.producer().send(Array.from({ length: count }, (_, at) => ({ group: `g${at}`, value: at })));
  let attempts = 0;
  const consumer = orders.consumer({ subscription: 'billing' });
  consumer.events.on('failed', () => {}).on('parked', () => {});
  void consumer.run(() => {
    attempts++;
    fail();
  });
  const start = broker.now;
  await broker.drain();
  expect(await broker.parked()).toHaveLength(count);
  expect(broker.now - start).toBeGreaterThanOrEqual(HOUR);
  expect(broker.now - start).toBeLessThan(1.25 * HOUR);
  expect(attempts / count).toBeLessThan(32);
});

it('drain parks nothing if the cause ends within the hour, and gives the next message its own', async () => {
  const { broker, orders } = await setUp();
  await orders.createSubscription('billing');
  await orders.producer().send([1, 2].map((value) => ({ group: 'a', value })));
  const end = broker.now + 59 * MINUTE;
  const handled: number[] = [];
  const consumer = orders.consumer({ subscription: 'billing' });
  consumer.events.on('failed', () => {});
  void consumer.run(({ value, attempt }) => {
    if (value === 1 ? broker.now < end : attempt <= 20) fail();
    handled.push(value);
  });
  await broker.drain();
  expect(handled).toEqual([1, 2]);
});

it('writes ten lines about an hour of failures, and one when the group is parked', async () => {
  const lines: string[] = [];
  const spy = vi.spyOn(console, 'error').mockImplementation((line: string) => void lines.push(line));
  onTestFinished(() => spy.mockRestore());
  const { broker, orders } = await setUp();
  await orders.createSubscription('billing');
  await orders.producer().send({ group: 'a', value: 1 });
  void orders.consumer({ subscription: 'billing' }).run(fail);
  await broker.advance('61m');
  expect(lines.map((line) => /(?<=attempt )\d+|parked/.exec(line)?.[0]).join(' ')).toBe(
    '1 2 3 4 5 8 16 32 64 128 parked',
  );
});

it.each(['{', '"seven"'])('parks the invalid value %s at once', async (value) => {
  const { broker, orders } = await setUp();
  await orders.createSubscription('billing');
  await broker.cluster.producer().send('orders', { group: 'a', value });
  const consumer = orders.consumer({ subscription: 'billing' });
  consumer.events.on('failed', () => {}).on('parked', () => {});
  void consumer.run(() => {});
  await broker.advance('1s');
  expect(await broker.parked()).toMatchObject([{ group: 'a' }]);
});

it("tells a caller the step's error at the timeout, and gives the reply after the outage", async () => {
  const { broker, orders } = await setUp();
  await orders.createSubscription('billing', { steps: true });
  let isDown = true;
  const consumer = broker.cluster.consumer({ topic: 'orders', subscription: 'billing', steps: true });
  consumer.events.on('failed', () => {});
  void consumer.run((_, step) => (isDown ? fail() : step.reply('paid')));
  const producer = broker.cluster.producer();
  const pay = () => producer.call('orders', 'billing', { group: 'a', value: '1' }, { id: 'payment' });
  await expect(pay()).rejects.toMatchObject({
    code: 'DEADLINE',
    stored: true,
    reason: expect.stringContaining('no such customer'),
  });
  await broker.advance('20m');
  isDown = false;
  await broker.drain();
  expect(`${await pay()}`).toBe('paid');
  expect(await broker.messages('orders')).toHaveLength(1);
});
