/** Dead-letter queues. */
import type { Message, SQS } from '@aws-sdk/client-sqs';
import { type SqsEndpoint, startSqsEndpoint } from '@seriatim/sqs';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { sharedCluster } from '../../support/shared-cluster.ts';
import { bodies, sqsClient, TestQueue } from '../../support/sqs-client.ts';

const nodes = sharedCluster();
let endpoint: SqsEndpoint;
let sqs: SQS;

beforeAll(async () => {
  endpoint = await startSqsEndpoint({ cluster: nodes.cluster, port: 0, strict: true });
  sqs = sqsClient(endpoint.url);
});

afterAll(async () => {
  await endpoint?.close({ drainMilliseconds: 0 });
});

async function fail(queue: TestQueue): Promise<Message | undefined> {
  const [message] = await queue.receive({ MaxNumberOfMessages: 1 });
  await queue.changeVisibility(message, 0);
  return message;
}

const sourceOf = (target: TestQueue, count = 1): Promise<TestQueue> =>
  TestQueue.create(sqs, { RedrivePolicy: target.redrivePolicy(count) });
const settingsOf = async ({ name }: TestQueue) => (await nodes.cluster.admin.subscriptions.list(name))[0];

it('moves a message with its id and attributes, also twice, and its group goes on', async () => {
  const last = await TestQueue.create(sqs);
  const dead = await sourceOf(last);
  const queue = await sourceOf(dead, 2);
  const MessageAttributes = { price: { DataType: 'Number', StringValue: '7' } };
  const poison = { MessageBody: 'poison', MessageGroupId: 'g', MessageDeduplicationId: 'id' };
  const { MessageId } = await sqs.sendMessage({ QueueUrl: queue.QueueUrl, ...poison, MessageAttributes });
  await queue.send('g', 'healthy');
  expect([await fail(queue), await fail(queue)]).toMatchObject([{ MessageId }, { MessageId }]);
  expect(bodies(await queue.receive())).toEqual(['healthy']);

  const moved = [await fail(dead), ...(await last.receive())];
  expect(moved.map((one) => one?.MessageAttributes)).toEqual([MessageAttributes, MessageAttributes]);
  expect(moved).toMatchObject(
    [queue, dead].map(({ name }) => ({
      MessageId,
      Body: 'poison',
      Attributes: {
        MessageGroupId: 'g',
        MessageDeduplicationId: MessageId,
        DeadLetterQueueSourceArn: expect.stringContaining(name),
      },
    })),
  );
  // The moved message's deduplication id does not count in the target.
  await last.send('other', 'id');
  expect(bodies(await last.receive())).toEqual(['id']);
});

it('stores a moved message that is sent back with the ids that it came with', async () => {
  const dead = await TestQueue.create(sqs);
  const queue = await sourceOf(dead);
  await queue.send('g', 'poison');
  for (const _ of [1, 2]) {
    expect(await fail(queue)).toMatchObject({ Body: 'poison' });
    const [moved] = await dead.receive();
    const { MessageGroupId, MessageDeduplicationId } = moved?.Attributes ?? {};
    const ids = { MessageGroupId, MessageDeduplicationId };
    const sent = await sqs.sendMessage({ QueueUrl: queue.QueueUrl, MessageBody: moved?.Body, ...ids });
    expect(sent.MessageId).not.toBe(moved?.MessageId);
    await dead.delete(moved);
  }
});

it('moves the messages of a queue that an endpoint with parking has created', async () => {
  const parking = await startSqsEndpoint({ cluster: nodes.cluster, port: 0, redrive: 'park' });
  onTestFinished(() => parking.close());
  const dead = await TestQueue.create(sqs);
  const made = await TestQueue.create(sqsClient(parking.url), { RedrivePolicy: dead.redrivePolicy(1) });
  expect(await settingsOf(made)).toMatchObject({ poisonPolicy: 'park' });
  const queue = new TestQueue(sqs, `${endpoint.url}/000000000000/${made.name}`);
  await queue.send('g', 'poison');
  await fail(queue);
  expect(bodies(await dead.receive())).toEqual(['poison']);
});

it('lists the sources of a queue, and parks when the policy or its target is gone', async () => {
  const dead = await TestQueue.create(sqs);
  const [kept, changed, deleted] = [await sourceOf(dead), await sourceOf(dead), await sourceOf(dead)];
  await sqs.setQueueAttributes({ QueueUrl: changed.QueueUrl, Attributes: { RedrivePolicy: '' } });
  await sqs.deleteQueue({ QueueUrl: deleted.QueueUrl });
  const { queueUrls } = await sqs.listDeadLetterSourceQueues({ QueueUrl: dead.QueueUrl });
  expect(queueUrls).toEqual([kept.QueueUrl]);
  await sqs.deleteQueue({ QueueUrl: dead.QueueUrl });
  await sqs.setQueueAttributes({ QueueUrl: kept.QueueUrl, Attributes: { VisibilityTimeout: '5' } });
  for (const one of [kept, changed]) expect(await settingsOf(one)).toMatchObject({ poisonPolicy: 'park' });
  await expect(sourceOf(dead)).rejects.toThrow('another queue that exists');
});

it('refuses a source that the RedriveAllowPolicy does not name', async () => {
  const { QueueUrl, name } = await TestQueue.create(sqs);
  const policy = { redrivePermission: 'byQueue', sourceQueueArns: [`arn:aws:sqs:eu-west-1:0:${name}`] };
  const dead = await TestQueue.create(sqs, { RedriveAllowPolicy: JSON.stringify(policy) });
  await sqs.setQueueAttributes({ QueueUrl, Attributes: { RedrivePolicy: dead.redrivePolicy(1) } });
  await expect(sourceOf(dead)).rejects.toThrow('RedriveAllowPolicy');
});
