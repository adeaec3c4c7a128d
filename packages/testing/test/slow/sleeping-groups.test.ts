/** Groups with states and timers sleep in a whole node, and virtual time still finds them. */
import type { NewTopic } from '@seriatim/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const DAY = 86_400_000;

/** The topic `t`, and a consumer of steps that appends each value to its group's state. */
async function setUp(topic: Partial<NewTopic> = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  const producer = cluster.producer();
  await admin.topics.create({
    name: 't',
    partitions: 2,
    groupTtl: '1s',
    cleanupInterval: '5s',
    ...topic,
  });
  await admin.subscriptions.create({ topic: 't', name: 's', steps: true });
  /** Each message as `group:sequence`. */
  const handled: string[] = [];
  const consumer = cluster.consumer({ topic: 't', subscription: 's', steps: true });
  consumer
    .run((message, step) => {
      handled.push(`${message.group}:${message.sequence}`);
      step.set(`${step.state ?? ''}${message.value}`);
    })
    .catch(() => {});
  return {
    broker,
    admin,
    producer,
    handled,
    send: async (value: string): Promise<void> => {
      await producer.send('t', { group: 'g', value });
      await broker.advance('3m');
    },
    state: async (): Promise<string> => `${await admin.subscriptions.state('t', 's', 'g')}`,
    isAsleep: async (group = 'g') => (await admin.routes.get('t', group)).asleep,
  };
}

describe('a group with a state', () => {
  it('sleeps beyond the retention and a restart, and continues its state and sequence', async () => {
    const { broker, handled, send, state, isAsleep } = await setUp({ retention: '1m' });
    await send('1');
    await broker.advance('30d');
    await broker.restart();
    expect([await broker.messages('t'), await state(), await isAsleep()]).toEqual([[], '1', true]);
    await send('2');
    expect([handled, await state()]).toEqual([['g:1', 'g:2'], '12']);
  });

  it('keeps it through moves between which it sleeps', async () => {
    const { admin, handled, send, state, isAsleep } = await setUp();
    await send('1');
    for (const value of '23') {
      expect(await isAsleep()).toBe(true);
      await admin.routes.move('t', ['g'], 1 - (await admin.routes.get('t', 'g')).partition);
      await send(value);
    }
    expect([handled, await state()]).toEqual([['g:1', 'g:2', 'g:3'], '123']);
  });
});

describe('advance', () => {
  it('fires sleeping timers at their due times', async () => {
    const { broker, producer, handled, isAsleep } = await setUp();
    const dues = [1, 2, 30].map((days) => broker.now + days * DAY);
    for (const [group, at] of dues.entries())
      await producer.schedule('t', { group: `${group}`, at, value: 'x' });
    await broker.advance('1h');
    expect(await isAsleep('0')).toBe(true);
    await broker.advance('31d');
    expect(handled).toEqual(['0:1', '1:1', '2:1']);
    const stamps = (await broker.messages('t')).map(({ timestamp }) => timestamp);
    expect(stamps).toEqual(dues);
  });

  it('stops a millisecond before a sleeping timer, and then fires it', async () => {
    const { broker, producer, handled } = await setUp();
    const at = broker.now + DAY;
    await producer.schedule('t', { group: 'g', at, value: 'x' });
    await broker.advance('1h');
    await broker.drain();
    await broker.advance(at - broker.now - 1);
    expect(handled.length).toBe(0);
    await broker.advance(1);
    expect(handled.length).toBe(1);
  });

  it('passes the sleeping timers that a topic holds', async () => {
    const { broker, admin, producer, handled, isAsleep } = await setUp();
    await producer.schedule('t', { group: 'g', after: '1d', value: 'x' });
    await admin.topics.alter('t', { holdTimers: 1 });
    await broker.advance('30d');
    expect([(await admin.timers.list('t')).total, await isAsleep(), handled.length]).toEqual([1, true, 0]);
    await admin.topics.alter('t', { holdTimers: 0 });
    await broker.advance(0);
    expect(handled.length).toBe(1);
  });
});
