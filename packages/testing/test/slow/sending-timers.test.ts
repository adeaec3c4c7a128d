/** The producers' timers on a whole node. */
import { Buffer } from 'node:buffer';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { OrderedMessage, ProducerSettings, SendStart, StandardSchema } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const group = 'g';
const later = <Value>(value: Value) => ({ after: '10s', value });
const schema: StandardSchema<number> = {
  '~standard': {
    version: 1,
    validate: async (value) =>
      typeof value === 'number' ? { value } : { issues: [{ message: 'no number' }] },
  },
};

async function setUp(settings: ProducerSettings = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  await broker.cluster.admin.topics.create({ name: 't', partitions: 2 });
  const storedLater = async () => {
    await broker.advance('11s');
    return (await broker.messages('t')).map(({ value, timer }) =>
      timer ? `${timer.name}=${value}` : `${value}`,
    );
  };
  return { broker, producer: broker.cluster.producer(settings), storedLater };
}

it.each([{}, { producerName: 'p' }, { idempotent: false }])(
  'changes timers in the order of the calls with %j',
  async (settings) => {
    const { producer, storedLater } = await setUp(settings);
    const bytes = Buffer.from('kept');
    const calls = [
      producer.schedule('t', { group, name: '__proto__', ...later(bytes) }),
      producer.send('t', { group, value: '1', timers: { a: later('x'), b: later('x'), c: later('x') } }),
      producer.send('t', [{ group, value: '2', timers: { a: null } }]),
      producer.cancelTimer('t', { group, name: 'b' }),
      producer.sendMessageGroupBatch('t', group, [{ value: '3', timers: { c: later('new') } }]),
      producer.sendSettled('t', [{ group, value: '4', timers: { '007': later('') } }]),
    ];
    bytes.fill(0);
    expect((await Promise.all(calls))[0]).toMatchObject({ name: '__proto__', offset: 0, sequence: 0 });
    expect(await storedLater()).toEqual(['1', '2', '3', '4', '__proto__=kept', 'c=new', '007=']);
  },
);

it('sets a timer once if the answer is lost', async () => {
  const { broker, producer, storedLater } = await setUp();
  broker.loseAnswer();
  const receipt = await producer.schedule('t', { group, after: 0, value: 'v' });
  expect(receipt).toMatchObject({ duplicate: true, offset: 0, sequence: 0 });
  expect(await storedLater()).toEqual([`${receipt.name}=v`]);
});

it('says of each cancel in a request whether it has found a timer', async () => {
  const { producer } = await setUp();
  const timers = { a: later('v'), b: later('v') };
  await producer.send('t', [
    { group, value: 'v', timers },
    { group: 'other', value: 'v', timers },
  ]);
  const [, ...receipts] = await Promise.all([
    producer.send('t', { group: 'first', value: 'v', timers }),
    producer.schedule('t', { group, name: 'c', ...later('v') }),
    ...['none', 'a', 'a', 'c'].map((name) => producer.cancelTimer('t', { group, name })),
    ...['b', 'c'].map((name) => producer.cancelTimer('t', { group: 'other', name })),
  ]);
  const found = receipts.map(({ cancelled }) => cancelled);
  expect(found).toEqual([undefined, false, true, false, true, true, false]);
});

it('does not deny a cancel whose first answer was lost', async () => {
  const { broker, producer, storedLater } = await setUp();
  await producer.schedule('t', { group, name: 'a', ...later('v') });
  broker.loseAnswer();
  const receipt = await producer.cancelTimer('t', { group, name: 'a' });
  expect(receipt.duplicate).toBe(true);
  expect(receipt).not.toHaveProperty('cancelled');
  expect(await storedLater()).toEqual([]);
});

it('changes timers only if the expected sequence is right', async () => {
  const { producer, storedLater } = await setUp();
  const messages = [{ value: '1' }, { value: '2', timers: { a: later('v') } }];
  await producer.sendMessageGroupBatch('t', group, messages, { expectedSequence: 0 });
  const cancelled = producer.cancelTimer('t', { group, name: 'a' }, { expectedSequence: 1 });
  await expect(cancelled).rejects.toMatchObject({ code: 'SEQUENCE_CONFLICT' });
  await producer.schedule('t', { group, name: 'b', ...later('v') }, { expectedSequence: 2 });
  expect(await storedLater()).toEqual(['1', '2', 'a=v', 'b=v']);
});

it('stores the message before one whose timer finds the group full', async () => {
  const { producer } = await setUp();
  await Promise.all(Array.from({ length: 256 }, () => producer.schedule('t', { group, ...later('v') })));
  const calls = [
    producer.send('t', { group, value: '1' }),
    producer.send('t', { group, value: '2', timers: { a: later('v') } }),
  ];
  expect(await Promise.allSettled(calls)).toMatchObject([
    { value: { sequence: 1 } },
    { reason: { code: 'TOO_MANY_TIMERS' } },
  ]);
});

it('gives a scheduled message the trace context if it has space', async () => {
  const { broker, producer } = await setUp();
  const trace = (start: unknown) => (start as SendStart).addHeaders(0, { trace: '1' });
  subscribe('seriatim:send:start', trace);
  onTestFinished(() => void unsubscribe('seriatim:send:start', trace));
  await producer.schedule('t', { group, ...later('v') });
  await producer.schedule('t', { group, ...later('v'.repeat(16_381)) });
  await producer.cancelTimer('t', { group, name: 'none' });
  await producer.send('t', { group, value: 'v', timers: { a: later('v') } });
  await broker.advance('11s');
  expect((await broker.messages('t')).map(({ headers }) => headers[0]?.name === 'trace')).toEqual([
    true,
    true,
    false,
    false,
  ]);
});

it('refuses timers in a send to a partition', async () => {
  const { broker } = await setUp();
  const send = (timers: object) => broker.cluster.partitionProducer().send('t', 0, [{ value: 'v', timers }]);
  for (const a of [later('v'), null]) await expect(send({ a })).rejects.toThrow('belongs to a group');
  expect(await send({})).toMatchObject({ baseOffset: 0 });
});

it('checks timers by the schema, and shows them on typed messages', async () => {
  const { broker } = await setUp();
  const topic = broker.cluster.topic('t', { schema });
  await topic.createSubscription('s');
  const producer = topic.producer();
  const wrong = producer.send({ group, value: 1, timers: { a: later('x' as never) } });
  await expect(wrong).rejects.toThrow(/message 0: timers.a: .*no number/);
  await expect(producer.schedule({ group, ...later('x' as never) })).rejects.toThrow('no number');
  const untyped: OrderedMessage = { group, value: '' };
  await producer.send({ ...untyped, value: 1 });
  const due = Math.ceil(broker.now) + 5_000;
  await producer.send({ group, value: 2, timers: { a: { at: new Date(due), value: 3 } } });
  const { name } = await producer.schedule({ group, ...later(4) });
  await producer.cancelTimer({ group, name });
  const seen: unknown[] = [];
  topic
    .consumer({ subscription: 's' })
    .run(({ value, timer }) => seen.push({ value, timer }))
    .catch(() => {});
  await broker.advance('11s');
  expect(seen).toEqual([{ value: 1 }, { value: 2 }, { value: 3, timer: { name: 'a', due } }]);
});

it('explains a misfit by its own value, also behind a message with timers', async () => {
  const { broker } = await setUp();
  const producer = broker.cluster.topic('t', { schema }).producer();
  const timed = { group, value: 1, timers: { a: later(2) } };
  await expect(producer.send([timed, { group, value: 'x' as never }])).rejects.toThrow(
    /message 1: .*no number; nothing was sent/,
  );
});
