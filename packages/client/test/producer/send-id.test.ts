/** What a producer checks and sends for an id. `packages/testing` tests the answers of a node. */
import { encodeOrderedProduceResponse, MESSAGE_STATUS_REPEAT } from '@seriatim/protocol';
import { expect, it, vi } from 'vitest';
import { failure, messagesOf, setUp } from './producer-setup.ts';

const message = { group: 'g', value: 'v' };

it('lets sends with and without ids share runs', async () => {
  const { clock, broker, producer } = setUp();
  const ids = [undefined, undefined, 'a', 'b', undefined, null, 'c'];
  const sends = ids.map((id, at) => producer.send('t', { group: 'g', value: `${at}` }, { id }));
  const list = producer.send('t', [message, message, message], { id: 'd' });
  await clock.until(Promise.all([...sends, list, producer.send('t', message)]));
  expect(broker.requests.map(({ walked }) => walked.count)).toEqual([2, 9]);
  expect(broker.group('t', 'g').join('')).toBe('0123456vvvv');
});

it('puts the ids of many groups into one request', async () => {
  const { clock, broker, producer } = setUp({ partitions: 1 });
  await clock.until(
    Promise.all(messagesOf(100, 100).map((one) => producer.send('t', one, { id: one.value }))),
  );
  expect(broker.requests.map(({ walked }) => walked.runLengths.length)).toEqual([100]);
});

it('counts the ids for the size of a request', async () => {
  const { clock, transport, producer } = setUp({ partitions: 1, requestBytesTarget: 4096 });
  const sizes: number[] = [];
  transport.beforeProduce = (_address, bytes) => void sizes.push(bytes.length);
  const id = 'ü'.repeat(128);
  await clock.until(Promise.all(messagesOf(100, 100).map((one) => producer.send('t', one, { id }))));
  expect(Math.max(...sizes)).toBeLessThan(4096 + 512);
});

it('keeps a list with an id in one run, although it is larger than the target size', async () => {
  const { clock, broker, producer } = setUp({ requestBytesTarget: 100 });
  await clock.until(producer.send('t', messagesOf(50, 1), { id: 'a' }));
  expect(broker.requests.map(({ walked }) => walked.count)).toEqual([50]);
});

const large = { group: 'g', value: new Uint8Array(1_000_000) };
it.each([
  ['several groups', messagesOf(2, 2), 'a', 'message 1 has another group'],
  ['too many messages', messagesOf(11, 1), 'a', '11 messages do not fit into one request of 10'],
  ['too many bytes', new Array(5).fill(large), 'a', 'bytes do not fit into one request'],
  ['an empty text', [message], '', 'it is empty'],
  ['a long text', [message], 'ü'.repeat(129), '258 bytes (limit 256)'],
  ['half a surrogate pair', [message], '\ud800', 'not well-formed'],
  ['a fraction', [message], 0.5, 'is not a string or a whole number'],
  ['two headers', [message], ['a', 'b'], 'is not a string or a whole number'],
])('refuses an id with %s, and sends nothing', async (_name, messages, id, text) => {
  const { clock, broker, producer } = setUp({ requestMessagesMax: 10 });
  expect(await clock.until(failure(producer.send('t', messages, { id })))).toMatchObject({
    code: 'INVALID_ARGUMENT',
    outcome: 'not-applied',
    details: { field: 'id' },
    message: expect.stringContaining(text),
  });
  expect(broker.requests).toEqual([]);
});

it('lets no delayed attempt of a repeat arrive behind the next message', async () => {
  const { clock, broker, producer, transport } = setUp({ partitions: 1, lanesMax: 1 });
  vi.spyOn(transport, 'fate').mockReturnValueOnce('late');
  const repeat = { statuses: [MESSAGE_STATUS_REPEAT], partitions: [0], offsets: [0], sequences: [1] };
  vi.spyOn(broker, 'orderedProduce').mockReturnValueOnce(encodeOrderedProduceResponse(repeat));
  expect(await clock.until(producer.send('t', message, { id: 'a' }))).toMatchObject({ duplicate: true });
  // Further groups make the producer take a new identity. This broker knows no ids, as if they had
  // expired, so only the sequence can stop the delayed attempt.
  await clock.until(producer.send('t', messagesOf(3, 3)));
  expect(broker.initProducerCalls).toBeGreaterThan(1);
  await clock.until(producer.send('t', { group: 'g', value: 'next' }));
  await clock.pass(60_000);
  expect(broker.group('t', 'g')).toEqual(['next']);
});

it('sends the same bytes for a missing id as for none', async () => {
  const requests: string[] = [];
  for (const options of [undefined, { id: undefined }, { id: null, timeout: '5s' }]) {
    const { clock, producer, transport } = setUp();
    transport.beforeProduce = (_address, bytes) => void requests.push(bytes.toString('hex'));
    await clock.until(producer.send('t', message, options));
  }
  expect(requests).toEqual(new Array(3).fill(requests[0]));
});

it('gives no route epoch if the node tells none', async () => {
  const { clock, producer } = setUp();
  expect(await clock.until(producer.send('t', message))).not.toHaveProperty('routeEpoch');
});

it.each(['id', 'idempotencyKey', 'messageId', 'deduplicationId', 'MessageDeduplicationId', 'jobId'])(
  'refuses the field %s in a message, and names the option',
  async (field) => {
    const { clock, producer } = setUp();
    const sending = producer.send('t', [message, { ...message, [field]: 'a' }]);
    await expect(clock.until(sending)).rejects.toThrow(/^message 1: .*send\(topic, message, \{ id \}\)/);
  },
);

it.each(['idempotencyKey', 'Idempotency-Key', 'messageId', 'msgID', 'MessageDeduplicationId', 'jobId'])(
  'names the option id when it refuses the option %s',
  async (name) => {
    const { clock, producer } = setUp();
    const error = await clock.until(failure(producer.send('t', message, { [name]: 'a' })));
    expect(error.message).toContain(`${name}: no such option; name it "id"`);
  },
);

it('reads an inherited id as an own one', async () => {
  const { clock, producer } = setUp();
  const sending = producer.send('t', message, Object.create({ id: '' }));
  await expect(clock.until(sending)).rejects.toThrow('id: it is empty');
});

it('obeys an inherited timeout beside an id', async () => {
  const { clock, producer, transport } = setUp();
  transport.fate = () => 'refused';
  const options = Object.assign(Object.create({ timeout: '1s' }), { id: 'a' });
  expect((await clock.until(failure(producer.send('t', message, options)))).message).toContain('1000 ms');
});
