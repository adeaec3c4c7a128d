/** Deduplication and sequence numbers, through two endpoints of one cluster. */
import { type SqsEndpoint, startSqsEndpoint } from '@seriatim/sqs';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { DeduplicationWindow } from '../../../packages/sqs/src/deduplication-window.ts';
import { sharedCluster } from '../../support/shared-cluster.ts';
import { sqsClient, TestQueue } from '../../support/sqs-client.ts';

const nodes = sharedCluster();
let endpoints: SqsEndpoint[] = [];

beforeAll(async () => {
  const options = { cluster: nodes.cluster, port: 0, strict: true };
  endpoints = await Promise.all([1, 2].map(() => startSqsEndpoint(options)));
});
afterAll(async () => {
  await Promise.all(endpoints.map((endpoint) => endpoint.close({ drainMilliseconds: 0 })));
});

/** A new queue, through each of the endpoints. */
async function queueAtBoth(): Promise<[TestQueue, TestQueue]> {
  const first = await TestQueue.create(sqsClient(endpoints[0]?.url ?? ''));
  return [first, new TestQueue(sqsClient(endpoints[1]?.url ?? ''), first.QueueUrl)];
}

async function numberOf({ sqs, QueueUrl }: TestQueue, MessageGroupId: string, id: string): Promise<string> {
  const sent = await sqs.sendMessage({
    QueueUrl,
    MessageGroupId,
    MessageBody: id,
    MessageDeduplicationId: id,
  });
  return sent.SequenceNumber ?? '';
}

it('forgets ids at once after a purge through another endpoint', async () => {
  const [one, other] = await queueAtBoth();
  const before = await one.send('g', 'a');
  await other.sqs.purgeQueue({ QueueUrl: other.QueueUrl });
  const after = await one.send('g', 'a');
  expect(after).not.toEqual(before);
  expect(await other.send('g', 'a')).toEqual(after);
});

it('counts only the ids from before a change of scope for all groups', async () => {
  const [one, other] = await queueAtBoth();
  const old = await one.send('g', 'old');
  const Attributes = { DeduplicationScope: 'messageGroup' };
  await other.sqs.setQueueAttributes({ QueueUrl: one.QueueUrl, Attributes });
  for (const queue of [one, other]) expect(await queue.send('h', 'old')).toEqual(old);
  expect(await one.send('g', 'new')).not.toEqual(await other.send('h', 'new'));
});

it('gives rising numbers across moves, and the same ones to a repeat and a receive', async () => {
  const [one, other] = await queueAtBoth();
  const numbers = [await numberOf(one, 'g', 'first')];
  for (const [at, partition] of [2, 1, 0, 2].entries()) {
    await nodes.admin.routes.move(one.name, ['g'], partition);
    const route = () => nodes.admin.routes.get(one.name, 'g');
    await expect.poll(route, { timeout: 30_000 }).toMatchObject({ partition });
    numbers.push(await numberOf(one, 'g', `${at}`));
  }
  expect(numbers).toEqual([...new Set(numbers)].sort());
  for (const number of numbers) expect(number).toMatch(/^2\d{36}$/);
  expect(await numberOf(other, 'g', 'first')).toBe(numbers[0]);
  for (const number of numbers) {
    const [message] = await other.receive({ MaxNumberOfMessages: 1 });
    expect(message?.Attributes?.SequenceNumber).toBe(number);
    await other.delete(message);
  }
});

it('stores each message once and in order while both endpoints get it at once', async () => {
  const queues = await queueAtBoth();
  const restore = vi.spyOn(DeduplicationWindow.prototype, 'restore');
  onTestFinished(() => restore.mockRestore());
  const sendGroup = async (group: string): Promise<string[]> => {
    const numbers: string[] = [];
    for (let at = 0; at < 10; at++) {
      const [one = '', other] = await Promise.all(queues.map((queue) => numberOf(queue, group, group + at)));
      expect(other).toBe(one);
      numbers.push(one);
    }
    expect(numbers).toEqual(numbers.toSorted());
    return numbers;
  };
  expect(new Set((await Promise.all([...'abcdefghij'].map(sendGroup))).flat()).size).toBe(100);
  expect(await queues[0].counts()).toEqual([100, 0]);
  // Each endpoint reads a message for one takeover at most.
  expect(restore.mock.calls.length).toBeGreaterThan(0);
  expect(restore.mock.calls.length).toBeLessThanOrEqual(200);
});

it.each([
  [{ MessageGroupId: 'g' }, 'InvalidParameterValue'],
  [{ MessageDeduplicationId: 'b' }, 'MissingParameter'],
])('refuses a whole batch if an entry has only %o', async (ids, name) => {
  const [queue] = await queueAtBoth();
  const good = { Id: 'a', MessageBody: 'a', MessageGroupId: 'g', MessageDeduplicationId: 'a' };
  const Entries = [good, { Id: 'b', MessageBody: 'b', ...ids }];
  await expect(queue.sqs.sendMessageBatch({ QueueUrl: queue.QueueUrl, Entries })).rejects.toMatchObject({
    name,
  });
  expect(await queue.counts()).toEqual([0, 0]);
});

it('passes the trace header of a request, and an attribute with Latin letters', async () => {
  const [queue] = await queueAtBoth();
  const MessageAttributes = { größe: { DataType: 'String', StringValue: 'XL' } };
  const ids = { QueueUrl: queue.QueueUrl, MessageGroupId: 'g', MessageDeduplicationId: 'a' };
  await fetch(queue.QueueUrl, {
    method: 'POST',
    headers: { 'x-amz-target': 'AmazonSQS.SendMessage', 'x-amzn-trace-id': 'Root=1' },
    body: JSON.stringify({ ...ids, MessageBody: 'a', MessageAttributes }),
  });
  expect(await queue.receive()).toMatchObject([
    { MessageAttributes, Attributes: { AWSTraceHeader: 'Root=1' } },
  ]);
});
