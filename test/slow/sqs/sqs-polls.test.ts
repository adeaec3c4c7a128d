/** The SQS endpoint on the test broker, for cases that need a large backlog or a virtual clock. */
import { createHash } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Message } from '@aws-sdk/client-sqs';
import { encodeGroupField, messageSize } from '@seriatim/protocol';
import { startSqsEndpoint } from '@seriatim/sqs';
import { describe, expect, it } from 'vitest';
import { DELIVERIES_MAX } from '../../../packages/sqs/src/queue-attributes.ts';
import { TestBroker } from '../../../packages/testing/src/index.ts';
import { bodies, sqsClient, TestQueue } from '../../support/sqs-client.ts';

const MEBIBYTE = 1024 * 1024;

interface Scene {
  readonly broker: TestBroker;
  readonly queue: TestQueue;
}

async function withScene(play: (scene: Scene) => Promise<void>): Promise<void> {
  const broker = await TestBroker.start();
  const endpoint = await startSqsEndpoint({ cluster: broker.cluster, port: 0 });
  const client = sqsClient(endpoint.url);
  let isOver = false;
  const work = TestQueue.create(client, { VisibilityTimeout: '43200' })
    .then((queue) => play({ broker, queue }))
    .finally(async () => {
      client.destroy();
      await endpoint.close({ drainMilliseconds: 0 });
      isOver = true;
    });
  // The endpoint waits on the broker's clock, which moves only when it is told to.
  const passTime = async (): Promise<void> => {
    for (; !isOver; await nextTurn()) await broker.advance(5);
  };
  await Promise.all([work, passTime()]).finally(() => broker.close());
}

async function addGroups({ broker, queue }: Scene, count: number): Promise<void> {
  const messages = Array.from({ length: count }, (_, at) => ({ group: `g${at}`, value: `g${at}` }));
  await broker.cluster.producer().send(queue.name, messages);
}

describe('a message with a visibility timeout of 0', () => {
  const ONE = { MaxNumberOfMessages: 1 };

  async function expectAgain(queue: TestQueue, message: Message | undefined): Promise<Message | undefined> {
    await queue.changeVisibility(message, 0);
    const next = await queue.receive({ ...ONE, WaitTimeSeconds: 0 });
    expect(bodies(next)).toEqual([message?.Body]);
    return next[0];
  }

  it('comes with each next poll, ahead of 500 groups', () =>
    withScene(async (scene) => {
      await addGroups(scene, 500);
      let [message] = await scene.queue.receive(ONE);
      for (let left = 5; left > 0; left--) message = await expectAgain(scene.queue, message);
      expect(message?.Attributes?.ApproximateReceiveCount).toBe('6');
    }));

  it('moves to the dead-letter queue after maxReceiveCount receives', () =>
    withScene(async ({ queue }) => {
      const { sqs, QueueUrl } = queue;
      const dead = await TestQueue.create(sqs);
      const RedrivePolicy = dead.redrivePolicy(3);
      await sqs.setQueueAttributes({ QueueUrl, Attributes: { RedrivePolicy } });
      await queue.send('g', 'a');
      const [first] = await queue.receive();
      await queue.changeVisibility(await expectAgain(queue, await expectAgain(queue, first)), 0);
      expect(await queue.receive({ WaitTimeSeconds: 2 })).toEqual([]);
      expect(bodies(await dead.receive())).toEqual(['a']);
    }));
});

it('parks a group at a value that is not UTF-8, and counts its messages as not visible', () =>
  withScene(async ({ broker, queue }) => {
    const values = ['a', Uint8Array.of(0xff), 'c'];
    await broker.cluster.producer().send(
      queue.name,
      values.map((value) => ({ group: 'g', value })),
    );
    const received = await queue.receive();
    expect(bodies(received)).toEqual(['a']);
    await queue.delete(received[0]);
    expect(await queue.receive({ WaitTimeSeconds: 2 })).toEqual([]);
    const group = await broker.cluster.admin.groups.get(queue.name, 'sqs', 'g');
    expect(group).toMatchObject({ state: 'parked', headSequence: 2 });
    expect(await queue.counts()).toEqual([0, 2]);
  }));

it.each([{ Policy: '{}' }, { KmsMasterKeyId: 'alias/cards' }, { SqsManagedSseEnabled: 'true' }])(
  'refuses the protection %j, which it does not enforce',
  (Attributes) =>
    withScene(async ({ queue: { sqs, QueueUrl } }) => {
      const refusal = { name: 'InvalidAttributeValue' };
      await expect(TestQueue.create(sqs, Attributes)).rejects.toMatchObject(refusal);
      await expect(sqs.setQueueAttributes({ QueueUrl, Attributes })).rejects.toMatchObject(refusal);
      const permission = { QueueUrl, Label: 'a', AWSAccountIds: ['1'], Actions: ['SendMessage'] };
      await expect(sqs.addPermission(permission)).rejects.toThrow('does not offer AddPermission');
    }),
);

it('confirms no retention that is not in force', () =>
  withScene(async ({ broker, queue: { sqs, QueueUrl, name } }) => {
    await broker.cluster.admin.topics.alter(name, { retention: '1h' });
    const { Attributes } = await sqs.getQueueAttributes({ QueueUrl, AttributeNames: ['All'] });
    expect(Attributes).toMatchObject({ MessageRetentionPeriod: '3600' });
    const again = sqs.createQueue({ QueueName: name, Attributes: { MessageRetentionPeriod: '345600' } });
    await expect(again).rejects.toMatchObject({ name: 'QueueNameExists' });
  }));

it('gives up messages at MessageRetentionPeriod, also after a change', () =>
  withScene(async ({ broker, queue }) => {
    const { sqs, QueueUrl, name } = queue;
    const { subscriptions } = broker.cluster.admin;
    expect(await subscriptions.list(name)).toMatchObject([{ retainUnread: false }]);
    await subscriptions.alter(name, 'sqs', { retainUnread: true });
    await sqs.setQueueAttributes({ QueueUrl, Attributes: { VisibilityTimeout: '5' } });
    expect(await subscriptions.list(name)).toMatchObject([{ retainUnread: true }]);
    await sqs.setQueueAttributes({ QueueUrl, Attributes: { MessageRetentionPeriod: '60' } });
    await queue.send('g', 'old');
    await broker.advance('2m');
    await queue.send('g', 'new');
    expect(bodies(await queue.receive())).toEqual(['new']);
  }));

it('counts receives, and not the time of retries, also on a topic that became a queue', () =>
  withScene(async ({ broker, queue: { sqs, QueueUrl, name } }) => {
    const { subscriptions } = broker.cluster.admin;
    const limits = async () =>
      (await subscriptions.list(name)).map((one) => [one.maxDeliveries, one.retryForMilliseconds]);
    expect(await limits()).toEqual([[DELIVERIES_MAX, undefined]]);
    await subscriptions.delete(name, 'sqs');
    await subscriptions.create({ topic: name, name: 'sqs' });
    await sqs.setQueueAttributes({ QueueUrl, Attributes: { RedrivePolicy: '{"maxReceiveCount":2}' } });
    expect(await limits()).toEqual([[2, undefined]]);
  }));

it('names the subscription that holds a queue back, and stores a repeated send once', () =>
  withScene(async ({ broker, queue }) => {
    const { topics } = broker.cluster.admin;
    const large = { MessageBody: 'first'.padEnd(4_096), MessageDeduplicationId: 'first' };
    await queue.sqs.sendMessage({ ...large, QueueUrl: queue.QueueUrl, MessageGroupId: 'g' });
    await topics.alter(queue.name, { retentionBytes: 1_024 });
    await broker.advance('20s');
    await expect(queue.send('g', 'second')).rejects.toMatchObject({
      name: 'ServiceUnavailable',
      message: expect.stringMatching(
        /^partition 0 of .* subscription "sqs".*\(BACKLOG_FULL, outcome: unknown\)$/,
      ),
    });
    await topics.alter(queue.name, { retentionBytes: 0 });
    await queue.send('g', 'second');
    expect((await broker.messages(queue.name)).map(({ value }) => `${value}`.trim())).toEqual([
      'first',
      'second',
    ]);
  }));

it("derives message ids from an id of the queue's own cluster, in the way of earlier releases", () =>
  withScene(async ({ broker, queue }) => {
    const [sent] = await queue.send('g', 'a');
    expect(await queue.send('g', 'a')).toEqual([sent]);
    expect(await queue.receive()).toMatchObject([{ MessageId: sent }]);
    const { topic } = await broker.cluster.admin.topics.get(queue.name);
    expect(topic?.id).toBeGreaterThan(2 ** 48);
    const [stored] = await broker.messages(queue.name);
    const digits = createHash('md5').update(`${topic?.id}/${stored?.partition}/0`).digest('hex');
    expect(sent).toBe(digits.replace(/^(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-3$3-8$4-'));
  }));

it("stores a message that fits the node's limit only without the headers that nobody asked for", () =>
  withScene(async ({ queue }) => {
    const headers = [{ name: 'aws.deduplication-id', value: '0' }];
    const sample = { value: 'x'.repeat(1_000_000), headers };
    const longest = MEBIBYTE - messageSize(sample, encodeGroupField('g').length) + sample.value.length;
    const trace = 'Root=1-5759e988-bd862e3fe1be46a994272793';
    const statuses: number[] = [];
    for (const [id, length] of [longest - 200, longest - 30, longest, longest + 1].entries()) {
      const message = {
        MessageGroupId: 'g',
        MessageDeduplicationId: `${id}`,
        MessageBody: 'x'.repeat(length),
      };
      const response = await fetch(new URL('/', queue.QueueUrl), {
        method: 'POST',
        headers: {
          'content-type': 'application/x-amz-json-1.0',
          'x-amz-target': 'AmazonSQS.SendMessage',
          'x-amzn-trace-id': trace,
        },
        body: JSON.stringify({ QueueUrl: queue.QueueUrl, ...message }),
      });
      await response.text();
      statuses.push(response.status);
    }
    expect(statuses).toEqual([200, 200, 200, 400]);
    const traces: (string | undefined)[] = [];
    while (traces.length < 3) {
      const [message] = await queue.receive({ MaxNumberOfMessages: 1 });
      traces.push(message?.Attributes?.AWSTraceHeader);
      await queue.delete(message);
    }
    expect(traces).toEqual([trace, undefined, undefined]);
  }));
