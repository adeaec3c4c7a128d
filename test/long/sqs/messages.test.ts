/** The unmodified AWS client sends and receives through the endpoint and real nodes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { OverLimit, type SQS } from '@aws-sdk/client-sqs';
import { type ClusterAdmin, OrderedProducer } from '@seriatim/client';
import { type SqsEndpoint, type SqsLimits, startSqsEndpoint } from '@seriatim/sqs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { sharedCluster } from '../../support/shared-cluster.ts';
import { bodies, sqsClient, TestQueue } from '../../support/sqs-client.ts';

const PATIENCE = { timeout: 30_000 };
const nodes = sharedCluster();
let endpoint: SqsEndpoint;
let sqs: SQS;
let admin: ClusterAdmin;

beforeAll(async () => {
  endpoint = await startSqsEndpoint({ cluster: nodes.cluster, port: 0 });
  sqs = sqsClient(endpoint.url, { maxAttempts: 1 });
  admin = nodes.admin;
});

afterAll(async () => {
  await endpoint?.close({ drainMilliseconds: 0 });
});

/** The same queue through a new endpoint, which knows only what the cluster has stored. */
async function elsewhere(
  queue: TestQueue,
  limits: Partial<SqsLimits> = {},
): Promise<[TestQueue, SqsEndpoint]> {
  const other = await startSqsEndpoint({ cluster: nodes.cluster, port: 0, limits });
  onTestFinished(() => other.close({ drainMilliseconds: 0 }));
  return [new TestQueue(sqsClient(other.url, { maxAttempts: 1 }), queue.QueueUrl), other];
}

describe('sending', () => {
  it('stores the messages behind one that is too large for the cluster', async () => {
    const queue = await TestQueue.create(sqs);
    const Entries = ['x'.repeat(1_048_570), 'next'].map((MessageBody, index) => ({
      Id: `${index}`,
      MessageBody,
      MessageGroupId: 'g',
      MessageDeduplicationId: `${index}`,
    }));
    expect(await sqs.sendMessageBatch({ QueueUrl: queue.QueueUrl, Entries })).toMatchObject({
      Failed: [{ Id: '0', Code: 'InvalidParameterValue' }],
      Successful: [{ Id: '1' }],
    });
  });

  it('keeps body, attributes and ids', async () => {
    const queue = await TestQueue.create(sqs);
    const MessageAttributes = {
      traceparent: { DataType: 'String', StringValue: '00-1-2-01' },
      price: { DataType: 'Number.euro', StringValue: '1.50' },
      picture: { DataType: 'Binary.png', BinaryValue: Uint8Array.of(0, 255, 1) },
    };
    const ids = { MessageGroupId: 'g', MessageDeduplicationId: 'd' };
    const MessageSystemAttributes = { AWSTraceHeader: { DataType: 'String', StringValue: 'Root=1' } };
    const content = { MessageBody: 'größe 😀', MessageAttributes, MessageSystemAttributes };
    const sent = await sqs.sendMessage({ QueueUrl: queue.QueueUrl, ...ids, ...content });
    const [message] = await queue.receive();
    expect(message).toMatchObject({
      MessageId: sent.MessageId,
      Body: 'größe 😀',
      MD5OfMessageAttributes: sent.MD5OfMessageAttributes,
      Attributes: { ...ids, SequenceNumber: sent.SequenceNumber, AWSTraceHeader: 'Root=1' },
    });
    expect(message?.MessageAttributes).toEqual(MessageAttributes);
    await queue.changeVisibility(message, 0);
    const [again] = await queue.receive({
      MessageAttributeNames: ['price'],
      MessageSystemAttributeNames: [],
    });
    expect([again?.MessageAttributes, again?.Attributes]).toEqual([
      { price: MessageAttributes.price },
      undefined,
    ]);
  });

  it('refuses wrong entries of a batch and stores the others', async () => {
    const queue = await TestQueue.create(sqs, { ContentBasedDeduplication: 'true' });
    const { Successful = [], Failed = [] } = await sqs.sendMessageBatch({
      QueueUrl: queue.QueueUrl,
      Entries: [
        { Id: 'delay', MessageGroupId: 'g', MessageBody: 'a', DelaySeconds: 5 },
        { Id: 'good', MessageGroupId: 'g', MessageBody: 'b' },
        { Id: 'body', MessageGroupId: 'g', MessageBody: '\0' },
        { Id: 'repeat', MessageGroupId: 'g', MessageBody: 'b' },
      ],
    });
    expect(Failed.map(({ Id, Code }) => `${Id} ${Code}`)).toEqual([
      'delay InvalidParameterValue',
      'body InvalidMessageContents',
    ]);
    expect(Successful.map(({ Id }) => Id)).toEqual(['good', 'repeat']);
    expect(await queue.counts()).toEqual([1, 0]);
  });

  it('stores concurrent repeats once, also through two endpoints that take turns', async () => {
    const queue = await TestQueue.create(sqs);
    const ids = await Promise.all(Array.from({ length: 10 }, (_, at) => queue.send(`g${at}`, 'a')));
    expect(new Set(ids.flat()).size).toBe(1);
    const [second] = await elsewhere(queue);
    const [a, b] = await second.send('g', 'a', 'b');
    expect(a).toBe(ids[0]?.[0]);
    expect((await queue.send('g', 'b', 'c'))[0]).toBe(b);
    await second.send('g', 'c');
    expect(await queue.counts()).toEqual([3, 0]);
  });

  it('counts ids per group if the queue says so', async () => {
    const queue = await TestQueue.create(sqs, { DeduplicationScope: 'messageGroup' });
    for (const group of ['g', 'h', 'g']) await queue.send(group, 'a');
    expect(await queue.counts()).toEqual([2, 0]);
  });

  it('goes on in a group that has forgotten the endpoint among many native producers', async () => {
    const queue = await TestQueue.create(sqs);
    await queue.send('g', 'first');
    const natives = Array.from(
      { length: 257 },
      (_, at) => new OrderedProducer({ cluster: nodes.cluster, producerName: `native-${at}` }),
    );
    await Promise.all(natives.map((one) => one.send(queue.name, { group: 'g', value: 'native' })));
    await Promise.all(natives.map((one) => one.close()));
    await queue.send('g', 'first', 'second', 'third');
    expect(await queue.counts()).toEqual([260, 0]);
  });
});

describe('receiving', () => {
  it('serves other groups while a large group is in flight', async () => {
    const [queue] = await elsewhere(await TestQueue.create(sqs), { heldBytesMax: 400_000 });
    const producer = new OrderedProducer({ cluster: nodes.cluster });
    onTestFinished(() => producer.close());
    await producer.send(queue.name, new Array(500).fill({ group: 'large', value: 'x'.repeat(10_000) }));
    expect(await queue.receive({ MaxNumberOfMessages: 1, VisibilityTimeout: 600 })).toHaveLength(1);
    await queue.send('small', 'a');
    expect(bodies(await queue.receive())).toEqual(['a']);
  });

  it('gives no more of a group while one of its messages is in flight', async () => {
    const queue = await TestQueue.create(sqs);
    await queue.send('g', 'g1', 'g2');
    const [first] = await queue.receive({ MaxNumberOfMessages: 1 });
    await queue.send('h', 'h1');
    expect(bodies(await queue.receive())).toEqual(['h1']);
    expect(await queue.receive({ WaitTimeSeconds: 0 })).toEqual([]);
    expect(await queue.counts()).toEqual([1, 2]);
    await queue.delete(first);
    await queue.delete(first);
    expect(bodies(await queue.receive())).toEqual(['g2']);
  });

  it('repeats a message after its timeout, but not a later one that was deleted', async () => {
    const queue = await TestQueue.create(sqs);
    await queue.send('g', 'a', 'b');
    const [a, b] = await queue.receive();
    await queue.delete(b);
    await queue.changeVisibility(a, 1);
    const again = await queue.receive();
    expect(again).toMatchObject([{ Body: 'a', Attributes: { ApproximateReceiveCount: '2' } }]);
    await expect(queue.delete(a)).rejects.toMatchObject({ name: 'InvalidParameterValue' });
    await expect(queue.changeVisibility(a, 5)).rejects.toMatchObject({ name: 'InvalidParameterValue' });
    await queue.delete(again[0]);
    expect(await queue.counts()).toEqual([0, 0]);
  });

  it('extends and deletes in batches, beyond the lease of the subscription', async () => {
    const queue = await TestQueue.create(sqs, { VisibilityTimeout: '1' });
    const { QueueUrl } = queue;
    await queue.send('g', 'a', 'b');
    const messages = await queue.receive({ VisibilityTimeout: 20 });
    const handles = [...messages.map(({ ReceiptHandle }) => ReceiptHandle), 'wrong'];
    const Entries = handles.map((ReceiptHandle, at) => ({
      Id: `e${at}`,
      ReceiptHandle,
      VisibilityTimeout: 7_200,
    }));
    const answer = { Successful: [{ Id: 'e0' }, { Id: 'e1' }], Failed: [{ Code: 'ReceiptHandleIsInvalid' }] };
    expect(await sqs.changeMessageVisibilityBatch({ QueueUrl, Entries })).toMatchObject(answer);
    const [second] = await elsewhere(queue);
    expect(await second.receive({ WaitTimeSeconds: 2 })).toEqual([]);
    expect(await sqs.deleteMessageBatch({ QueueUrl, Entries })).toMatchObject(answer);
    expect(await queue.counts()).toEqual([0, 0]);
  });

  it('parks and counts a group whose dead-letter queue is gone, until an operator resolves it', async () => {
    const dead = await TestQueue.create(sqs);
    await sqs.deleteQueue({ QueueUrl: dead.QueueUrl });
    const queue = await TestQueue.create(sqs, { RedrivePolicy: dead.redrivePolicy(2) });
    await queue.send('g', 'poison', 'next');
    for (const _ of [1, 2])
      await queue.changeVisibility((await queue.receive({ MaxNumberOfMessages: 1 }))[0], 0);
    const state = async (): Promise<string> => (await admin.groups.get(queue.name, 'sqs', 'g')).state;
    await expect.poll(state, PATIENCE).toBe('parked');
    expect(await queue.counts()).toEqual([0, 2]);
    await admin.groups.resolve(queue.name, 'sqs', 'g', { type: 'skip' });
    expect(bodies(await queue.receive())).toEqual(['next']);
  });

  it('gives nothing to a poll whose client has gone', async () => {
    const queue = await TestQueue.create(sqs);
    const abortSignal = AbortSignal.timeout(300);
    const request = { QueueUrl: queue.QueueUrl, WaitTimeSeconds: 20 };
    await expect(sqs.receiveMessage(request, { abortSignal })).rejects.toThrow();
    await queue.send('g', 'a');
    expect(await queue.receive()).toMatchObject([{ Attributes: { ApproximateReceiveCount: '1' } }]);
  });

  it('answers a repeated ReceiveRequestAttemptId with the same messages', async () => {
    const queue = await TestQueue.create(sqs);
    await queue.send('g', 'a');
    const first = await queue.receive({ ReceiveRequestAttemptId: 'try' });
    expect(await queue.receive({ ReceiveRequestAttemptId: 'try' })).toEqual(first);
  });

  it('gives no message of a deleted group, not even to a repeated attempt', async () => {
    const queue = await TestQueue.create(sqs);
    for (const body of ['a', 'b']) await queue.send('g', body);
    const attempt = { ReceiveRequestAttemptId: 'try', MaxNumberOfMessages: 1 };
    const first = await queue.receive(attempt);
    await admin.groups.delete(queue.name, 'g');
    await expect.poll(() => queue.receive({ ...attempt, WaitTimeSeconds: 0 }), PATIENCE).toEqual([]);
    await queue.delete(first[0]);
    await queue.send('g', 'c');
    expect([bodies(first), bodies(await queue.receive())]).toEqual([['a'], ['c']]);
  });

  it('gives native messages, with their headers as attributes', async () => {
    const queue = await TestQueue.create(sqs);
    const producer = new OrderedProducer({ cluster: nodes.cluster });
    await producer.send(queue.name, {
      group: 'g',
      value: 'a',
      headers: [{ name: 'traceparent', value: 't' }],
    });
    await producer.close();
    const MessageAttributes = { traceparent: { DataType: 'String', StringValue: 't' } };
    expect(await queue.receive()).toMatchObject([{ Body: 'a', MessageAttributes }]);
  });
});

describe('a message with a visibility timeout of 0', () => {
  const SHORT = { WaitTimeSeconds: 0 };

  it('comes with each next poll, beside the messages of other groups', async () => {
    const queue = await TestQueue.create(sqs);
    await queue.send('g', 'a');
    let [message] = await queue.receive();
    for (let count = 2; count < 7; count++) {
      await queue.send(`other-${count}`, `${count}`);
      await queue.changeVisibility(message, 0);
      message = (await queue.receive(SHORT)).find(({ Body }) => Body === 'a');
      expect(message?.Attributes?.ApproximateReceiveCount).toBe(`${count}`);
    }
  });

  it('comes with the next poll if the receive has set that timeout', async () => {
    const queue = await TestQueue.create(sqs);
    await queue.send('g', 'a');
    await queue.receive({ VisibilityTimeout: 0 });
    await queue.send('other', 'b');
    expect(bodies(await queue.receive(SHORT))).toContain('a');
  });

  it('comes before a backlog of other groups', async () => {
    const queue = await TestQueue.create(sqs);
    const producer = nodes.cluster.producer();
    onTestFinished(() => producer.close());
    const groups = Array.from({ length: 200 }, (_, at) => `g${at}`);
    await Promise.all(groups.map((group) => producer.send(queue.name, { group, value: group })));
    const [first] = await queue.receive({ MaxNumberOfMessages: 1 });
    await queue.changeVisibility(first, 0);
    expect(bodies(await queue.receive({ ...SHORT, MaxNumberOfMessages: 1 }))).toEqual([first?.Body]);
  });

  it('comes with the next poll if no endpoint held its group meanwhile', async () => {
    const direct = await TestQueue.create(sqs);
    const [queue, closing] = await elsewhere(direct);
    await queue.send('g', 'a');
    const [a] = await queue.receive();
    await closing.close({ drainMilliseconds: 0 });
    await direct.send('g', 'b');
    await direct.changeVisibility(a, 0);
    expect(bodies(await direct.receive(SHORT))).toContain('a');
  });
});

describe('a receipt', () => {
  it('outlives its endpoint, with its timeout, its count and a delete out of order', async () => {
    const direct = await TestQueue.create(sqs, { VisibilityTimeout: '900' });
    const [queue, closing] = await elsewhere(direct);
    await queue.send('g', 'a', 'b', 'c');
    const [a, b, c] = await queue.receive();
    await queue.delete(b);
    await closing.close({ drainMilliseconds: 0 });
    expect((await direct.counts())[1]).toBe(2);
    expect(await direct.receive({ WaitTimeSeconds: 1 })).toEqual([]);
    await direct.changeVisibility(a, 0);
    const again = await direct.receive();
    expect(again).toMatchObject([
      { Body: 'a', Attributes: { ...a?.Attributes, ApproximateReceiveCount: '2' } },
    ]);
    await direct.delete(again[0]);
    await direct.delete(c);
    await expect.poll(() => direct.counts(), PATIENCE).toEqual([0, 0]);
  });

  it('works at two endpoints at once, but not in another queue', async () => {
    const queue = await TestQueue.create(sqs, { VisibilityTimeout: '900' });
    const [second] = await elsewhere(queue);
    await queue.send('g', ...'abcdefghij');
    const messages = await queue.receive();
    await second.changeVisibility(messages[0], 600);
    await expect((await TestQueue.create(sqs)).delete(messages[0])).rejects.toThrow('of this queue');
    await Promise.all(messages.map((message, at) => (at % 2 === 0 ? queue : second).delete(message)));
    await expect.poll(() => second.counts(), PATIENCE).toEqual([0, 0]);
  });

  it('is acknowledged although no client polls any more', async () => {
    const direct = await TestQueue.create(sqs, { VisibilityTimeout: '900' });
    const [queue, closing] = await elsewhere(direct);
    await queue.send('g', 'a');
    const [a] = await queue.receive();
    await closing.close({ drainMilliseconds: 0 });
    await direct.delete(a);
    await expect.poll(() => direct.counts(), PATIENCE).toEqual([0, 0]);
  });

  it('does not block its group after a purge at another endpoint', async () => {
    const queue = await TestQueue.create(sqs, { VisibilityTimeout: '900' });
    const [second] = await elsewhere(queue);
    await queue.send('g', 'a');
    await queue.receive();
    await second.sqs.purgeQueue({ QueueUrl: queue.QueueUrl });
    expect(await queue.counts()).toEqual([0, 0]);
    await queue.send('g', 'b');
    expect(bodies(await queue.receive())).toEqual(['b']);
  });
});

it('delays the messages of a queue in their order, and counts no failure', async () => {
  const queue = await TestQueue.create(sqs, { DelaySeconds: '2' });
  await admin.subscriptions.alter(queue.name, 'sqs', { maxDeliveries: 1 });
  await queue.send('g', 'a');
  await sleep(500);
  await queue.send('g', 'b');
  for (const body of 'ab') {
    const [message] = await queue.receive({ MaxNumberOfMessages: 1 });
    expect(message?.Body).toBe(body);
    expect(Date.now() - Number(message?.Attributes?.SentTimestamp)).toBeGreaterThanOrEqual(2_000);
    await queue.delete(message);
  }
  const slow = await TestQueue.create(sqs, { DelaySeconds: '900' });
  await slow.send('g', 'a', 'b');
  expect(await sqs.getQueueAttributes({ QueueUrl: slow.QueueUrl, AttributeNames: ['All'] })).toMatchObject({
    Attributes: { ApproximateNumberOfMessages: '0', ApproximateNumberOfMessagesDelayed: '2' },
  });
});

describe('an endpoint', () => {
  it('waits for messages in flight when it closes, and blames none that it only held', async () => {
    const direct = await TestQueue.create(sqs);
    const [queue, closing] = await elsewhere(direct);
    await queue.send('g', 'a', 'b');
    const [a] = await queue.receive({ MaxNumberOfMessages: 1 });
    const closed = closing.close({ drainMilliseconds: 60_000 });
    await sleep(200);
    await queue.delete(a);
    await closed;
    expect(await direct.receive()).toMatchObject([
      { Body: 'b', Attributes: { ApproximateReceiveCount: '1' } },
    ]);
  });

  it('gives its groups to other consumers when no client polls', async () => {
    const queue = await TestQueue.create(sqs);
    await queue.send('g', 'a', 'b');
    await queue.delete((await queue.receive({ MaxNumberOfMessages: 1 }))[0]);
    const consumer = nodes.cluster.consumer({ topic: queue.name, subscription: 'sqs' });
    onTestFinished(() => consumer.close());
    const { value: message } = await consumer[Symbol.asyncIterator]().next();
    expect([message?.value.toString(), message?.attempt]).toEqual(['b', 1]);
  });

  it('refuses what is beyond its limits', async () => {
    const limits = {
      inFlightMessagesMax: 1,
      deduplicationIdsMax: 2,
      requestBytesMax: 1_000,
      openQueuesMax: 1,
    };
    const [queue] = await elsewhere(await TestQueue.create(sqs), limits);
    await queue.send('g', 'a', 'b');
    await expect(queue.send('g', 'c')).rejects.toThrow('deduplicationIdsMax');
    await expect(queue.send('g', 'x'.repeat(500_000))).rejects.toThrow('requestBytesMax');
    expect(bodies(await queue.receive())).toEqual(['a']);
    await expect(queue.receive()).rejects.toBeInstanceOf(OverLimit);
    await expect((await TestQueue.create(queue.sqs)).send('g', 'a')).rejects.toThrow('openQueuesMax');
  });

  it('refuses a poll beyond waitingPollsMax, and answers the waiting one when it closes', async () => {
    const [queue, closing] = await elsewhere(await TestQueue.create(sqs), { waitingPollsMax: 1 });
    const polls = [queue.receive(), queue.receive()];
    await expect(Promise.race(polls)).rejects.toThrow('waitingPollsMax');
    await closing.close();
    expect(await Promise.any(polls)).toEqual([]);
  });
});
