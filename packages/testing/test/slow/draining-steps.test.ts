/** `drain` and `advance` with emits and the timers of handlers. */
import { expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';
import { keepAwake } from './keep-awake.ts';

const group = 'g';

async function setUp() {
  const broker = await TestBroker.start({ handlerWait: '500ms' });
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { topics, subscriptions } = cluster.admin;
  const emitsTo = ['a', 'b'];
  for (const name of emitsTo) await topics.create({ name, partitions: 2 });
  for (const topic of emitsTo) await subscriptions.create({ topic, name: 's', steps: true, emitsTo });
  return {
    broker,
    producer: cluster.producer(),
    consumer: (topic: string) => cluster.consumer({ topic, subscription: 's', steps: true }),
    values: async (topic: string) => (await broker.messages(topic)).map(({ value }) => `${value}`),
    unsent: async (topic: string) =>
      (await subscriptions.get(topic, 's')).partitions.map((one) => one.unsent),
  };
}

it.each(['drain', 'advance'] as const)('%s finishes a chain of emits across topics', async (call) => {
  const { broker, producer, consumer, values, unsent } = await setUp();
  for (const topic of ['a', 'b']) {
    void consumer(topic).run(({ value }, step) => {
      const left = Number(value) - 1;
      if (left > 0) step.emit(topic === 'a' ? 'b' : 'a', { group: `g${left}`, value: `${left}` });
    });
  }
  await producer.send('a', { group, value: '60' });
  await broker[call](0);
  expect([...(await unsent('a')), ...(await unsent('b'))]).toEqual([0, 0, 0, 0]);
  expect(await values('b')).toHaveLength(30);
});

it.each([false, true])("fires a handler's timeout after 15 minutes; with a restart: %s", async (restarts) => {
  const { broker, producer, consumer, values } = await setUp();
  void consumer('a').run(({ group, value, timer }, step) => {
    if (timer) step.emit('b', { group, value: group });
    else if (`${value}` === 'paid') step.cancelTimer('unpaid');
    else step.setTimer('unpaid', { after: '15m', value: 'expired' });
  });
  for (const group of ['quick', 'slow']) await producer.send('a', { group, value: 'created' });
  await broker.advance('14m');
  await producer.send('a', { group: 'quick', value: 'paid' });
  if (restarts) await broker.restart();
  await broker.drain();
  expect(await values('b')).toEqual([]);
  await broker.advance('1m');
  expect(await values('b')).toEqual(['slow']);
});

it('ends although a handler always sets a short timer', async () => {
  const { broker, producer, consumer, values } = await setUp();
  void consumer('a').run((_, step) => step.setTimer('next', { after: 20, value: 'tick' }));
  await producer.send('a', { group, value: 'start' });
  await broker.drain();
  const before = (await values('a')).length;
  await broker.advance('1s');
  await broker.drain();
  const fired = (await values('a')).length - before;
  expect(fired).toBeGreaterThan(25);
  expect(fired).toBeLessThanOrEqual(51);
});

it('names an emit that its target refuses, and sends it when there is room', async () => {
  const { broker, producer, consumer, values } = await setUp();
  await broker.cluster.admin.topics.alter('b', { groupsMax: 1 });
  await producer.schedule('b', { group: 'awake', after: '1d', value: 'x' });
  await keepAwake(broker.cluster, 'b', 'awake');
  void consumer('a').run(({ value }, step) => step.emit('b', { group, value }));
  await producer.send('a', { group, value: 'sent' });
  await expect(broker.drain()).rejects.toMatchObject({
    code: 'DEADLINE',
    message: expect.stringContaining('group "g" (TOO_MANY_GROUPS)'),
  });
  await broker.cluster.admin.topics.alter('b', { groupsMax: 10 });
  await broker.drain();
  expect(await values('b')).toEqual(['sent']);
});

it('gives up on an endless cycle of emits', async () => {
  const { broker, producer, consumer } = await setUp();
  void consumer('a').run(({ value }, step) => step.emit('a', { group, value }));
  await producer.send('a', { group, value: 'again' });
  await expect(broker.advance(0)).rejects.toMatchObject({
    code: 'DEADLINE',
    message: expect.stringContaining('cycle'),
  });
});

it('shows the committed state in a typed topic after drain', async () => {
  const { broker, producer, consumer } = await setUp();
  const validate = (value: unknown) =>
    typeof value === 'number' ? { value: 2 * value } : { issues: [{ message: 'no number' }] };
  const doubled = { '~standard': { version: 1, vendor: 'test', validate } } as const;
  const topic = broker.cluster.topic('a', { schema: doubled });
  void consumer('a').run(({ value }, step) => step.set(value));
  for (const value of ['4', 'true', 'no-json']) await producer.send('a', { group: value, value });
  await broker.drain();
  expect(await topic.state('s', '4')).toBe(4);
  expect(await topic.state('s', '4', doubled)).toBe(8);
  expect(await topic.state('s', 'unknown', doubled)).toBeUndefined();
  await expect(topic.state('s', 'true', doubled)).rejects.toMatchObject({ code: 'INVALID_MESSAGE' });
  await expect(topic.state('s', 'no-json')).rejects.toMatchObject({ code: 'INVALID_MESSAGE' });
});

it('frees the places of timers whose messages no handler got', async () => {
  const { broker, producer, consumer, values } = await setUp();
  void consumer('a').run(({ sequence, timer }, step) => {
    if (timer) return step.emit('b', { group, value: timer.name });
    for (let at = 0; at < 32; at++) step.setTimer(`${sequence}.${at}`, { after: '1m', value: 'due' });
  });
  for (let sequence = 1; sequence <= 10; sequence++) {
    await producer.send('a', { group, value: 'set' });
    await broker.drain();
    for (let at = 0; at < 32 && sequence < 10; at++)
      await producer.cancelTimer('a', { group, name: `${sequence}.${at}` });
    await broker.advance('3m');
  }
  expect(await values('b')).toEqual(Array.from({ length: 32 }, (_, at) => `10.${at}`));
});

it('refuses an empty text as a corrected state', async () => {
  const { subscriptions } = (await setUp()).broker.cluster.admin;
  await expect(subscriptions.setState('a', 's', group, '')).rejects.toThrow('null removes the state');
});
