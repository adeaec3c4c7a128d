import { Blob, Buffer } from 'node:buffer';
import { decodeMessage } from '@seriatim/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import { fakeMessage } from '../../src/consumer/fake-message.ts';
import { OrderedProducer } from '../../src/producer/producer.ts';
import { SendQueue } from '../../src/producer/send-queue.ts';
import { writeValue } from '../../src/typed/json-value.ts';
import type { Fate } from '../support/fake-transport.ts';
import { failure, messagesOf, setUp } from './producer-setup.ts';

function setUpShared() {
  const parts = setUp({ partitions: 1 });
  const { clock, transport } = parts;
  return { ...parts, cluster: new Cluster({ endpoints: ['n:1'], transport, clock }) };
}

it('gives each message without headers its own array', () => {
  const headers = () => decodeMessage(Buffer.alloc(0), 0, 0).headers as unknown[];
  headers().push('mine');
  expect(headers()).toEqual([]);
});

it('goes on although each listener throws, and throws their errors elsewhere', async () => {
  const { clock, broker, transport, producer } = setUp({ partitions: 1 });
  const later = vi.spyOn(globalThis, 'queueMicrotask').mockImplementation(() => {});
  onTestFinished(() => later.mockRestore());
  const names = ['identity', 'retry', 'halted', 'resumed'] as const;
  for (const name of names) {
    producer.events.once(name, () => {
      throw new Error(name);
    });
  }
  const fates: Fate[] = ['answer lost'];
  transport.fate = () => fates.shift() ?? 'ok';
  await clock.until(producer.send('t', messagesOf(3, 3)));
  await clock.until(failure(producer.send('missing', messagesOf(3, 3))));
  for (const { group } of messagesOf(3, 3)) expect(producer.resumeGroup('missing', group)).toBe(true);
  expect(broker.group('t', 'g2')).toEqual(['2']);
  expect(later).toHaveBeenCalledTimes(names.length);
  for (const [index, [task]] of later.mock.calls.entries()) expect(task).toThrow(names[index]);
});

it.each([
  ['invalid Date', new Date(Number.NaN)],
  ['ArrayBuffer', new ArrayBuffer(2)],
  ['DataView', new DataView(new ArrayBuffer(2))],
  ['Blob', new Blob(['ab'])],
  ['Uint8ClampedArray', new Uint8ClampedArray(2)],
  ['NaN', Object(Number.NaN)],
  ['Promise', Promise.resolve(1)],
  ['RegExp', /a/],
  ['URLSearchParams', new URLSearchParams('a=1')],
  ['Error', Object.assign(new Error('lost'), { code: 1 })],
  ['Map', { toJSON: () => new Map([[1, 2]]) }],
])('refuses a typed value whose content JSON would lose: %s', (name, value) => {
  expect(writeValue({ value }).issues?.[0]?.message).toContain(`JSON has no ${name}`);
});

it('writes instances, dates and values with toJSON', () => {
  class Point {
    readonly x = 1;
  }
  const error = Object.assign(new Error('kept'), { toJSON: () => 'kept' });
  const values = [new Point(), new (class {})(), new Date(0), error, Object(5), null];
  expect(writeValue(values)).toEqual({ value: JSON.stringify(values) });
});

it.each([
  ['at once', (error: Error) => () => raise(error)],
  ['later', (error: Error) => () => Promise.reject(error)],
])('rejects with the very error that a schema throws %s', async (_when, validator) => {
  const { clock, cluster } = setUpShared();
  const error = new Error('the database is down');
  const schema = { '~standard': { version: 1, validate: validator(error) } } as const;
  const sent = cluster.topic('t', { schema }).producer().send({ group: 'g', value: 1 });
  await expect(clock.until(sent)).rejects.toBe(error);
});

function raise(error: Error): never {
  throw error;
}

it('opens a group again while a failed array still waits for its other groups', async () => {
  const { clock, producer, broker, transport } = setUp();
  transport.latency = () => 100;
  const first = failure(producer.send('t', { group: 'g0', value: {} as never }));
  const array = failure(producer.send('t', messagesOf(2, 2)));
  await clock.until(first);
  await clock.until(producer.send('t', { group: 'g0', value: 'next' }));
  expect(await clock.until(array)).toMatchObject({ code: 'EARLIER_FAILED' });
  expect(broker.group('t', 'g0')).toEqual(['next']);
});

it('fails sent, lingering and new messages at once when its cluster closes', async () => {
  const { clock, cluster, transport } = setUpShared();
  const producer = new OrderedProducer({ cluster, linger: 5_000 });
  await clock.until(producer.send('t', messagesOf(1, 1)));
  await clock.pass(10);
  transport.latency = () => 100;
  const calls = [failure(producer.send('t', messagesOf(1, 1)))];
  await clock.pass(10);
  calls.push(failure(producer.send('t', { group: 'lingers', value: 'x' })));
  const closedAt = clock.now();
  cluster.close();
  calls.push(failure(producer.send('t', { group: 'new', value: 'x' })));
  expect(await clock.until(Promise.all(calls))).toMatchObject(
    ['unknown', 'not-applied', 'not-applied'].map((outcome) => ({ code: 'CLOSED', outcome })),
  );
  await clock.until(producer.close());
  expect(clock.now()).toBe(closedAt);
});

it.each([
  ['delay', 'use schedule()'],
  ['after', 'use schedule()'],
  ['timer', 'use schedule()'],
  ['expectedSequence', 'send(topic, message, { expectedSequence })'],
  ['independent', 'send(topic, message, { independent })'],
  ['header', 'the nearest known one is "headers"'],
  ['timestamp', 'no such option'],
])('refuses the field %s in a message, and says what to write', async (field, advice) => {
  const { clock, producer } = setUp();
  const error = await clock.until(failure(producer.send('t', { group: 'g', value: 'v', [field]: 1 })));
  expect(error).toMatchObject({ details: { field }, message: expect.stringContaining(advice) });
});

it('forwards a received message and a copy of one, but no unknown field beside them', async () => {
  const { clock, producer } = setUp();
  const received = fakeMessage({ group: 'g', value: 'v', timer: { name: 'a', due: 1 } });
  const copy = { group: 'g', value: 'v', routeEpoch: 1, sequence: 2, timestamp: 3, messageId: 'a' };
  expect(await clock.until(producer.send('t', [received, copy]))).toHaveLength(2);
  const error = await clock.until(failure(producer.send('t', { ...copy, id: 1 } as never)));
  expect(error).toMatchObject({ details: { field: 'id' } });
});

it('refuses half a surrogate pair without quoting the text, and stores a whole one', async () => {
  const { clock, producer, broker } = setUpShared();
  const half = 'secret 😀'.slice(0, -1);
  for (const fields of [{ value: half }, { timers: { a: { after: 1, value: half } } }]) {
    const error = await clock.until(failure(producer.send('t', { group: 'g', value: 'v', ...fields })));
    expect(error).toMatchObject({ code: 'INVALID_ARGUMENT', details: { field: 'value' } });
    expect(error.message).toContain('half of a Unicode character');
    expect(error.message).not.toContain('secret');
  }
  await clock.until(producer.send('t', { group: 'g', value: '😀' }));
  expect(broker.group('t', 'g')).toEqual(['😀']);
  const refused = failure(producer.send('t', { group: half, value: 'v' }));
  expect(await clock.until(refused)).toMatchObject({ code: 'INVALID_GROUP' });
});

it('takes digits as limits', async () => {
  const options = { pendingMessagesMax: '1', whenFull: 'refuse' };
  const { clock, producer } = setUp(options as never);
  const limit = { timeout: '1s' };
  const sent = producer.send('t', { group: 'a', value: 'v' }, limit);
  const refused = failure(producer.send('t', { group: 'b', value: 'v' }, limit));
  expect(await clock.until(refused)).toMatchObject({ code: 'BUFFER_FULL' });
  await clock.until(Promise.all([sent, producer.close(limit)]));
});

it("does not blame the caller's messages for its own bug", async () => {
  const { clock, producer } = setUp();
  const cause = new TypeError('a bug');
  const enter = vi.spyOn(SendQueue.prototype, 'enter').mockImplementation(() => raise(cause));
  onTestFinished(() => enter.mockRestore());
  const error = await clock.until(failure(producer.send('t', messagesOf(1, 1))));
  expect(error).toMatchObject({ code: 'INTERNAL', cause });
});
