/** How `advance` and `drain` treat timers and postponed groups. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type MessageHandler, Postpone } from '@seriatim/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestBroker, type TestBrokerOptions } from '../../src/index.ts';

const DAY = 86_400_000;

async function setUp(handler: MessageHandler = () => {}, options: TestBrokerOptions = {}) {
  const broker = await TestBroker.start(options);
  onTestFinished(() => broker.close());
  const { admin } = broker.cluster;
  await admin.topics.create({ name: 't', retention: '7d' });
  await admin.subscriptions.create({ topic: 't', name: 's' });
  const producer = broker.cluster.producer();
  const consumer = broker.cluster.consumer({ topic: 't', subscription: 's' });
  consumer.events.on('failed', () => {}).on('parked', () => {});
  const handled: string[] = [];
  void consumer.run(async (message) => {
    await handler(message);
    handled.push(`${message.value}`);
  });
  await broker.advance(0);
  const send = (group = 'a') => producer.send('t', { group, value: 'created' });
  const schedule = (after: string | number, group = 'a') =>
    producer.schedule('t', { group, after, value: 'expired' });
  return { broker, admin, producer, handled, send, schedule };
}

const postponing = (delay: string) => (): never => {
  throw new Postpone(delay);
};

describe('advance', () => {
  it('fires a timeout at its due time, and waits for its handler', async () => {
    const { broker, handled, schedule } = await setUp(() => sleep(5));
    await schedule('15m');
    await broker.advance('14m');
    expect(handled).toEqual([]);
    await broker.advance('1m');
    expect(handled).toEqual(['expired']);
  });

  it('stops a millisecond before a time that is based on broker.now', async () => {
    const { broker, producer, handled } = await setUp();
    await broker.advance('2d');
    const at = broker.now + 1_005;
    await producer.schedule('t', { group: 'a', at, value: 'due' });
    await broker.drain();
    await broker.advance(at - broker.now - 1);
    expect(handled).toEqual([]);
    await broker.advance(1);
    expect(handled).toEqual(['due']);
  });

  it('fires all timers that are due together', async () => {
    const { broker, handled, schedule } = await setUp();
    await Promise.all(Array.from({ length: 3_000 }, (_, group) => schedule('15m', `${group}`)));
    await broker.advance('15m');
    expect(handled).toHaveLength(3_000);
  });

  it('keeps a timer and its sequence for a year, beyond a restart and the retention', async () => {
    const { broker, handled, send, schedule } = await setUp();
    await Promise.all([send(), schedule('364d')]);
    await broker.drain();
    await broker.restart();
    await broker.advance('365d');
    expect(handled).toEqual(['created', 'expired']);
    const stored = await broker.messages('t');
    expect(stored).toMatchObject([{ sequence: 2, timestamp: stored[0]?.timer?.due }]);
  });

  it('fires the timers that handlers set meanwhile', async () => {
    const { broker, handled, schedule } = await setUp(async () => void (await schedule('1d')));
    await schedule('1d');
    await broker.advance(30.5 * DAY);
    expect(handled).toHaveLength(30);
  });

  it('passes the timers that a topic holds', async () => {
    const { broker, admin, handled, schedule } = await setUp();
    await admin.topics.alter('t', { holdTimers: 1 });
    await schedule('1m');
    await broker.advance('30d');
    expect(handled).toEqual([]);
    await admin.topics.alter('t', { holdTimers: 0 });
    await broker.advance(0);
    expect(handled).toEqual(['expired']);
  });

  it('delivers a postponed message again after each delay', async () => {
    const attempts: number[] = [];
    const { broker, send } = await setUp(({ attempt }) => {
      attempts.push(attempt);
      throw new Postpone('30s');
    });
    await send();
    await broker.advance('29s');
    expect(attempts).toEqual([1]);
    await broker.advance('1s');
    expect(attempts).toEqual([1, 1]);
    await broker.advance('285s');
    expect(attempts).toHaveLength(11);
  });
});

it.each([3, 4, 5, 6, 7, 8, 9, 10, 11, 12])('answers ackAndWait %i ms before a timer', async (left) => {
  let answer: boolean | undefined;
  const { broker, handled, send, schedule } = await setUp(async (message) => {
    await schedule(left, 'b');
    answer = await message.ackAndWait();
  });
  await broker.advance('1s');
  await send();
  await expect.poll(() => answer).toBe(true);
  expect(handled).toEqual(['created']);
});

describe('drain', () => {
  it.each(['1s', '10100ms'])('leaves a timer in %s while a consumer is busy', async (after) => {
    const { broker, admin, send, schedule } = await setUp();
    await admin.subscriptions.create({ topic: 't', name: 'busy' });
    const consumer = broker.cluster.consumer({ topic: 't', subscription: 'busy' });
    await Promise.all([...[...'abcd'].map(send), schedule(after)]);
    void consumer.run(async (message) => void (message.ack() && (await sleep(100))), { concurrency: 1 });
    await broker.drain();
    expect(await admin.timers.list('t')).toMatchObject({ total: 1 });
  });

  it('throws before a timer would fire while no consumer takes a message', async () => {
    const { broker, admin, send, schedule } = await setUp(() => {}, { handlerWait: '200ms' });
    await admin.subscriptions.create({ topic: 't', name: 'stopped' });
    const consumer = broker.cluster.consumer({ topic: 't', subscription: 'stopped' });
    await send();
    for await (const message of consumer) if (message.ack()) consumer.stop();
    await Promise.all([send('b'), schedule('5s')]);
    await expect(broker.drain()).rejects.toThrow('a timer would fire while group "b"');
    expect(await admin.timers.list('t')).toMatchObject({ total: 1 });
  });

  it('handles due timers, and leaves the others', async () => {
    const { broker, admin, handled, schedule } = await setUp();
    for (const after of [0, 0, '1s']) await schedule(after);
    await broker.drain();
    expect(handled).toHaveLength(2);
    expect(await admin.timers.list('t')).toMatchObject({ total: 1 });
  });

  it('throws before a timer would fire during retries', async () => {
    const { broker, admin, send, schedule } = await setUp(() => Promise.reject(new Error('no')));
    await Promise.all([send(), schedule('10s')]);
    await expect(broker.drain()).rejects.toThrow('a timer would fire while group "a"');
    expect(await admin.timers.list('t')).toMatchObject({ total: 1 });
  });

  it.each(['1ms', '10ms', '100ms', '1d'])('returns if a handler always postpones by %s', async (delay) => {
    const { broker, send } = await setUp(postponing(delay));
    const before = broker.now;
    for (let group = 0; group < 20; group++) {
      await send(`${group}`);
      await broker.advance(1);
    }
    await broker.drain();
    expect(await broker.parked()).toEqual([]);
    expect(broker.now - before).toBeLessThan(1_000);
  });

  it('returns if a postponed group has moved', async () => {
    const { broker, admin, handled, send } = await setUp(postponing('1h'));
    const { partition } = await send();
    await admin.routes.move('t', ['a'], (partition + 1) % 8);
    await send();
    await broker.drain();
    expect(handled).toEqual([]);
  });

  it('names a stopped consumer although another one keeps postponing', async () => {
    const { broker, admin, send } = await setUp(postponing('1s'), { handlerWait: '200ms' });
    await admin.subscriptions.create({ topic: 't', name: 'stopped' });
    const consumer = broker.cluster.consumer({ topic: 't', subscription: 'stopped' });
    await send();
    for await (const message of consumer) if (message.ack()) consumer.stop();
    await send('b');
    await expect(broker.drain()).rejects.toThrow('no consumer takes group "b"');
  });
});
