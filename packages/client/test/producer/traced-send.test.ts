import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { expect, it, onTestFinished } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import { fakeMessage } from '../../src/consumer/fake-message.ts';
import type { SendStart } from '../../src/contracts/tracing.ts';
import { PartitionProducer } from '../../src/producer/partition-producer.ts';
import { failure, setUp } from './producer-setup.ts';

/** A producer whose subscriber adds `headers` to each message. */
function setUpTraced(headers: Record<string, string> = { trace: 'x'.repeat(50) }, messageBytesMax = 1_000) {
  const starts: SendStart[] = [];
  const subscriber = (event: unknown): void => {
    const start = event as SendStart;
    starts.push(start);
    for (const index of start.messages.keys()) start.addHeaders(index, headers);
  };
  subscribe('seriatim:send:start', subscriber);
  onTestFinished(() => void unsubscribe('seriatim:send:start', subscriber));
  const made = setUp({ partitions: 1, messageBytesMax });
  const stored = () => made.broker.partition('t', 0).records.map(({ message }) => message);
  const headerCounts = () => stored().map((message) => message.headers.length);
  return { ...made, starts, stored, headerCounts };
}

it('keeps the order of overlapping calls of all send methods, and adds headers to each message', async () => {
  const { clock, broker, producer, headerCounts } = setUpTraced();
  const message = (value: string) => Object.freeze({ group: 'g', value, headers: Object.freeze([]) });
  await clock.until(
    Promise.all([
      producer.send('t', message('1')),
      producer.send('t', Object.freeze([message('2')])),
      producer.send('t', message('3')),
      producer.send('t', message('4'), { expectedSequence: 3 }),
      producer.sendSingleOrderedMessage('t', 'g', undefined, '5'),
      producer.sendMessageGroupBatch('t', 'g', [{ value: '6' }]),
      producer.sendSettled('t', [message('7')]),
    ]),
  );
  expect(broker.group('t', 'g').join('')).toBe('1234567');
  expect(headerCounts()).toEqual([1, 1, 1, 1, 1, 1, 1]);
});

it('forwards a consumed message with its content and its own headers', async () => {
  const { clock, producer, stored } = setUpTraced();
  const content = { group: 'g', key: 'k', value: 'v', headers: [{ name: 'trace', value: 'own' }] };
  await clock.until(producer.send('t', fakeMessage(content)));
  const texts = stored().map(
    ({ key, value, headers }) => `${key} ${value} ${headers.map((one) => one.value)}`,
  );
  expect(texts).toEqual(['k v own']);
});

it('sends a message without the added headers if they would exceed its limits', async () => {
  const { clock, producer, headerCounts } = setUpTraced();
  const headers = Array.from({ length: 64 }, (_, index) => ({ name: `h${index}`, value: '' }));
  const messages = [{ value: 'x'.repeat(980) }, { value: '', headers }, { value: '' }];
  await clock.until(producer.sendMessageGroupBatch('t', 'g', messages));
  expect(headerCounts()).toEqual([0, 64, 1]);
});

it.each(['', 'n'.repeat(257)])('leaves out a header whose name the broker would refuse', async (name) => {
  const { clock, producer, headerCounts } = setUpTraced({ [name]: 'x' });
  await clock.until(producer.send('t', { group: 'g', value: '' }));
  expect(headerCounts()).toEqual([0]);
});

it('adds headers only while a call that needs one request fits into it', async () => {
  const { clock, transport, headerCounts } = setUpTraced({ trace: 'x'.repeat(900_000) });
  const producer = new PartitionProducer({ cluster: new Cluster({ endpoints: ['n:1'], transport, clock }) });
  await clock.until(producer.send('t', 0, Array(5).fill({ value: 'v' })));
  expect(headerCounts()).toEqual([1, 1, 1, 1, 0]);
});

it('ignores headers that a subscriber adds too late', async () => {
  const { clock, producer, starts, headerCounts } = setUpTraced({});
  const sent = producer.send('t', [{ group: 'g', value: '' }]);
  starts[0]?.addHeaders(0, { late: 'x' });
  await clock.until(sent);
  expect(headerCounts()).toEqual([0]);
});

it('fails with the same error as without a subscriber', async () => {
  const { producer } = setUpTraced();
  expect((await failure(producer.send('t', { group: '', value: 'v' }))).code).toBe('INVALID_GROUP');
});
