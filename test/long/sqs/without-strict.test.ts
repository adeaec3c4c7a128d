/** Requests that AWS refuses, and that an endpoint without `strict` accepts. */
import { randomUUID } from 'node:crypto';
import type { SQS } from '@aws-sdk/client-sqs';
import { type SqsEndpoint, startSqsEndpoint } from '@seriatim/sqs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sharedCluster } from '../../support/shared-cluster.ts';
import { bodies, sqsClient, TestQueue } from '../../support/sqs-client.ts';

const PATIENCE = { timeout: 30_000 };
const nodes = sharedCluster();
const lines: string[] = [];
let endpoint: SqsEndpoint;
let sqs: SQS;

beforeAll(async () => {
  const log = (line: string): void => void lines.push(line);
  endpoint = await startSqsEndpoint({ cluster: nodes.cluster, port: 0, log });
  sqs = sqsClient(endpoint.url);
});

afterAll(async () => {
  await endpoint?.close({ drainMilliseconds: 0 });
});

it('purges twice in a row', async () => {
  const queue = await TestQueue.create(sqs);
  for (const body of ['a', 'b']) {
    await queue.send('g', body);
    await sqs.purgeQueue({ QueueUrl: queue.QueueUrl });
  }
  await queue.send('g', 'b');
  expect(bodies(await queue.receive())).toEqual(['b']);
});

it('creates a deleted queue again at once, without FifoQueue and without its past', async () => {
  const queue = await TestQueue.create(sqs);
  await queue.send('g', 'a', 'b');
  await queue.receive();
  await sqs.deleteQueue({ QueueUrl: queue.QueueUrl });
  await sqs.createQueue({ QueueName: queue.name });
  await queue.send('g', 'a');
  expect(await queue.receive()).toMatchObject([{ Body: 'a', Attributes: { ApproximateReceiveCount: '1' } }]);
});

it.each([
  [{ FifoThroughputLimit: 'perMessageGroupId' }, { DeduplicationScope: 'queue' }],
  [{ RedrivePolicy: '{"maxReceiveCount":true}' }, { RedrivePolicy: '{"maxReceiveCount":1}' }],
])('accepts the attributes %j', async (given, shown) => {
  const { QueueUrl } = await TestQueue.create(sqs, given);
  const { Attributes } = await sqs.getQueueAttributes({ QueueUrl, AttributeNames: ['All'] });
  expect(Attributes).toMatchObject({ ...given, ...shown });
});

it('refuses only those entries of a batch that lack an id', async () => {
  const queue = await TestQueue.create(sqs);
  const Entries = [
    { Id: 'a', MessageBody: 'a', MessageGroupId: 'g' },
    { Id: 'b', MessageBody: 'b', MessageGroupId: 'g', MessageDeduplicationId: 'b' },
    { Id: 'c', MessageBody: 'c', MessageGroupId: undefined, MessageDeduplicationId: 'c' },
  ];
  expect(await sqs.sendMessageBatch({ QueueUrl: queue.QueueUrl, Entries })).toMatchObject({
    Successful: [{ Id: 'b' }],
    Failed: [{ Code: 'InvalidParameterValue' }, { Code: 'MissingParameter' }],
  });
  expect(bodies(await queue.receive())).toEqual(['b']);
});

describe('a RedrivePolicy without a usable target', () => {
  const missingQueue = (): TestQueue =>
    new TestQueue(sqs, `${endpoint.url}/000000000000/${randomUUID()}.fifo`);
  const fail = async (queue: TestQueue): Promise<unknown> =>
    queue.changeVisibility((await queue.receive())[0], 0);

  /** Fails a message, finds its group parked, and lets it come again. */
  async function expectParking(queue: TestQueue): Promise<void> {
    const { groups } = nodes.cluster.admin;
    await queue.send('g', 'poison');
    await fail(queue);
    await expect.poll(() => groups.get(queue.name, 'sqs', 'g'), PATIENCE).toMatchObject({ state: 'parked' });
    await groups.resolve(queue.name, 'sqs', 'g', { type: 'retry' });
  }

  it('parks the group, and moves the message once the target exists', async () => {
    const dead = missingQueue();
    const queue = await TestQueue.create(sqs, { RedrivePolicy: dead.redrivePolicy(1) });
    expect(lines).toContainEqual(expect.stringContaining(`${queue.name}: can't move messages`));
    await expectParking(queue);
    await sqs.createQueue({ QueueName: dead.name });
    // This call reads the queue again, as the endpoint does every 10 s.
    await queue.counts();
    await fail(queue);
    expect(bodies(await dead.receive())).toEqual(['poison']);
  });

  it.each([
    ['a missing queue', () => missingQueue().redrivePolicy(1)],
    ['the queue itself', (queue: TestQueue) => queue.redrivePolicy(1)],
    ['nothing', () => '{"maxReceiveCount":1}'],
  ])('that names %s ends the moves to the earlier target', async (_what, policyOf) => {
    const earlier = await TestQueue.create(sqs);
    const queue = await TestQueue.create(sqs, { RedrivePolicy: earlier.redrivePolicy(1) });
    await sqs.setQueueAttributes({
      QueueUrl: queue.QueueUrl,
      Attributes: { RedrivePolicy: policyOf(queue) },
    });
    await expectParking(queue);
    expect(bodies(await queue.receive())).toEqual(['poison']);
  });

  it('does not get around the RedriveAllowPolicy of a target that is created later', async () => {
    const dead = missingQueue();
    const attributes = { RedrivePolicy: dead.redrivePolicy(1) };
    const queue = await TestQueue.create(sqs, attributes);
    const RedriveAllowPolicy = '{"redrivePermission":"denyAll"}';
    await sqs.createQueue({ QueueName: dead.name, Attributes: { RedriveAllowPolicy } });
    await expectParking(queue);
    await expect(TestQueue.create(sqs, attributes)).rejects.toThrow('RedriveAllowPolicy');
  });
});
