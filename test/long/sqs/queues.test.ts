/** Whole queues, who may use them, and the library sqs-consumer. */
import { writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { Agent } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Message, QueueDoesNotExist, QueueNameExists, type SQS } from '@aws-sdk/client-sqs';
import { OrderedProducer } from '@seriatim/client';
import { type SqsEndpoint, startSqsEndpoint } from '@seriatim/sqs';
import { Consumer } from 'sqs-consumer';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { seriatim } from '../../support/command.ts';
import { EndpointProcess } from '../../support/endpoint-process.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { bodies, sqsClient, TestQueue } from '../../support/sqs-client.ts';
import { TestSecurity } from '../../support/test-security.ts';

const PATIENCE = { timeout: 60_000 };
const FIFO = { FifoQueue: 'true' };
let nodes: ProcessCluster;
let endpoint: SqsEndpoint;
let sqs: SQS;

beforeAll(async () => {
  nodes = await ProcessCluster.start({ nodes: 1 });
  endpoint = await startSqsEndpoint({ cluster: nodes.cluster, port: 0, strict: true });
  sqs = sqsClient(endpoint.url);
});

afterAll(async () => {
  await endpoint?.close({ drainMilliseconds: 0 });
  await nodes?.destroy();
});

describe('a queue', () => {
  it('is created, found, listed, purged and deleted', async () => {
    const QueueName = 'life-1.fifo';
    const { QueueUrl = '' } = await sqs.createQueue({
      QueueName,
      Attributes: { ...FIFO, VisibilityTimeout: '60' },
    });
    expect(await sqs.createQueue({ QueueName })).toMatchObject({ QueueUrl });
    const different = sqs.createQueue({ QueueName, Attributes: { VisibilityTimeout: '5' } });
    await expect(different).rejects.toBeInstanceOf(QueueNameExists);
    expect(await sqs.getQueueUrl({ QueueName })).toMatchObject({ QueueUrl });
    const other = await sqs.createQueue({ QueueName: 'life-2.fifo', Attributes: FIFO });
    const { QueueUrls, NextToken } = await sqs.listQueues({ QueueNamePrefix: 'life-', MaxResults: 1 });
    const rest = await sqs.listQueues({ QueueNamePrefix: 'life-', MaxResults: 1, NextToken });
    expect([QueueUrls, rest.QueueUrls, rest.NextToken]).toEqual([[QueueUrl], [other.QueueUrl], undefined]);

    const queue = new TestQueue(sqs, QueueUrl);
    await queue.send('g', 'a', 'b');
    await queue.receive({ MaxNumberOfMessages: 1 });
    await sqs.purgeQueue({ QueueUrl });
    await queue.send('g', 'c');
    await expect(sqs.purgeQueue({ QueueUrl })).rejects.toMatchObject({ name: 'PurgeQueueInProgress' });
    expect(bodies(await queue.receive())).toEqual(['c']);

    await sqs.deleteQueue({ QueueUrl });
    await expect(queue.send('g', 'd')).rejects.toBeInstanceOf(QueueDoesNotExist);
    const again = { QueueName, Attributes: FIFO };
    await expect(sqs.createQueue(again)).rejects.toMatchObject({ name: 'QueueDeletedRecently' });
    const later = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 61_000);
    await sqs.createQueue(again).finally(() => later.mockRestore());
    await queue.send('g', 'a');
    expect(bodies(await queue.receive())).toEqual(['a']);
  });

  it('keeps its attributes in the cluster', async () => {
    const { QueueUrl, name } = await TestQueue.create(sqs, { ContentBasedDeduplication: 'true' });
    const Attributes = {
      VisibilityTimeout: '90',
      MessageRetentionPeriod: '600',
      RedrivePolicy: (await TestQueue.create(sqs)).redrivePolicy(7),
    };
    await sqs.setQueueAttributes({ QueueUrl, Attributes });
    const other = await startSqsEndpoint({ cluster: nodes.cluster, port: 0 });
    onTestFinished(() => other.close());
    const found = await sqsClient(other.url).getQueueAttributes({ QueueUrl, AttributeNames: ['All'] });
    expect(found.Attributes).toMatchObject({ ...Attributes, ContentBasedDeduplication: 'true' });
    const settings = await nodes.cluster.admin.subscriptions.list(name);
    expect(settings).toMatchObject([{ leaseMilliseconds: 90_000, maxDeliveries: 7, poisonPolicy: 'skip' }]);
    expect((await nodes.admin.topics.get(name)).topic?.retentionMs).toBe(600_000);
  });

  it('works with attributes that only an earlier release accepted', async () => {
    const queue = await TestQueue.create(sqs);
    const { QueueUrl, name } = queue;
    const stored = { RedrivePolicy: '{"maxReceiveCount": "3"}', FifoThroughputLimit: 'perMessageGroupId' };
    const group = String((await nodes.admin.topics.get(name)).topic?.id);
    const producer = nodes.cluster.producer();
    await producer.send('sqs-attributes', { group, value: JSON.stringify({ ...stored, Policy: '{}' }) });
    await producer.close();
    await sqs.createQueue({ QueueName: name, Attributes: stored });
    await sqs.setQueueAttributes({ QueueUrl, Attributes: { ...stored, VisibilityTimeout: '90' } });
    await queue.send('g', 'a');
    expect(bodies(await queue.receive())).toEqual(['a']);
    expect(
      (await sqs.getQueueAttributes({ QueueUrl, AttributeNames: ['Policy'] })).Attributes,
    ).toBeUndefined();
  });

  it.each([
    [{ QueueName: 'standard' }, 'InvalidParameterValue'],
    [{ Attributes: {} }, 'InvalidParameterValue'],
    [{ Attributes: { ...FIFO, DelaySeconds: '901' } }, 'InvalidAttributeValue'],
    [{ Attributes: { ...FIFO, QueueArn: 'mine' } }, 'InvalidAttributeName'],
    [{ Attributes: { ...FIFO, Policy: '[]' } }, 'InvalidAttributeValue'],
    [{ Attributes: { ...FIFO, RedriveAllowPolicy: '{}' } }, 'InvalidAttributeValue'],
    [{ Attributes: { ...FIFO, RedrivePolicy: '{"maxReceiveCount":3}' } }, 'InvalidParameterValue'],
    [{ Attributes: { ...FIFO, FifoThroughputLimit: 'perMessageGroupId' } }, 'InvalidAttributeValue'],
    [{ Attributes: { ...FIFO, RedrivePolicy: '{"maxReceiveCount":true}' } }, 'InvalidAttributeValue'],
    [{ tags: { '': 'a' } }, 'InvalidParameterValue'],
  ])('is refused with %j', async (fields, name) => {
    await expect(
      sqs.createQueue({ QueueName: 'refused.fifo', Attributes: FIFO, ...fields }),
    ).rejects.toMatchObject({ name });
  });

  it('gets the attributes of only one of two callers that create it at once', async () => {
    const QueueName = 'race.fifo';
    const create = (VisibilityTimeout: string) =>
      sqs.createQueue({ QueueName, Attributes: { FifoQueue: 'true', VisibilityTimeout } });
    const results = await Promise.allSettled([create('10'), create('20')]);
    expect(results.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
    expect(results.find((result) => result.status === 'rejected')?.reason).toBeInstanceOf(QueueNameExists);
    const { QueueUrl } = await sqs.getQueueUrl({ QueueName });
    const { Attributes } = await sqs.getQueueAttributes({ QueueUrl, AttributeNames: ['VisibilityTimeout'] });
    expect(Attributes?.VisibilityTimeout).toBe(results[0].status === 'fulfilled' ? '10' : '20');
  });

  it('is never a topic that others use', async () => {
    const QueueName = 'native.fifo';
    const QueueUrl = `${endpoint.url}/000000000000/${QueueName}`;
    await nodes.admin.topics.create({ name: QueueName, partitions: 1 });
    const producer = new OrderedProducer({ cluster: nodes.cluster });
    await producer.send(QueueName, { group: 'g', value: 'a' });
    await producer.close();
    await expect(sqs.createQueue({ QueueName, Attributes: FIFO })).rejects.toBeInstanceOf(QueueNameExists);
    await expect(sqs.purgeQueue({ QueueUrl })).rejects.toBeInstanceOf(QueueDoesNotExist);
    await expect(sqs.deleteQueue({ QueueUrl })).rejects.toBeInstanceOf(QueueDoesNotExist);
    expect((await sqs.listQueues({ QueueNamePrefix: 'native' })).QueueUrls).toBeUndefined();
    expect((await nodes.admin.topics.get(QueueName)).topic).toMatchObject({ retentionMs: 0 });
  });
});

it('refuses a queue without FifoQueue only at `seriatim sqs --strict`', async () => {
  const create = async (...flags: string[]): Promise<unknown> => {
    const served = await EndpointProcess.start(nodes.endpoints, ['--port', '0', ...flags]);
    onTestFinished(async () => void (await served.end('SIGKILL')));
    return sqsClient(served.url).createQueue({ QueueName: 'bare.fifo' });
  };
  await expect(create('--strict')).rejects.toThrow('FifoQueue');
  expect(await create()).toHaveProperty('QueueUrl');
});

describe('sqs-consumer', () => {
  it('extends a slow message, and gets a failed one again before the next', async () => {
    const queue = await TestQueue.create(sqs);
    await queue.send('g', 'slow', 'fails', 'last');
    const seen: string[] = [];
    const consumer = Consumer.create({
      sqs,
      queueUrl: queue.QueueUrl,
      suppressFifoWarning: true,
      visibilityTimeout: 5,
      heartbeatInterval: 0.5,
      terminateVisibilityTimeout: true,
      handleMessage: async (message) => {
        seen.push(message.Body ?? '');
        if (message.Body === 'slow') await sleep(5_500);
        if (seen.length === 2) throw new Error('the first attempt fails');
        return message;
      },
    });
    // A heartbeat may come after the delete, and is then refused.
    consumer.on('error', () => {}).start();
    onTestFinished(() => consumer.stop({ abort: true }));
    await expect.poll(() => queue.counts(), PATIENCE).toEqual([0, 0]);
    expect(seen).toEqual(['slow', 'fails', 'fails', 'last']);
  });

  it('handles and deletes batches', async () => {
    const queue = await TestQueue.create(sqs);
    await queue.send('g', 'a', 'b', 'c');
    const batches: Message[][] = [];
    const handleMessageBatch = async (messages: Message[]): Promise<Message[]> => {
      batches.push(messages);
      return messages;
    };
    const options = { sqs, queueUrl: queue.QueueUrl, suppressFifoWarning: true, batchSize: 10 };
    const consumer = Consumer.create({ ...options, handleMessageBatch });
    consumer.on('error', () => {}).start();
    onTestFinished(() => consumer.stop({ abort: true }));
    await expect.poll(() => queue.counts(), PATIENCE).toEqual([0, 0]);
    expect(batches.map(bodies)).toEqual([['a', 'b', 'c']]);
  });
});

describe('access', () => {
  it('is refused if the Host header names another machine', async () => {
    const headers = { host: 'evil.example', 'x-amz-target': 'AmazonSQS.ListQueues' };
    const status = await new Promise((resolve, reject) => {
      const call = request(endpoint.url, { method: 'POST', headers }, (answer) =>
        resolve(answer.resume().statusCode),
      );
      call.on('error', reject).end('{}');
    });
    expect(status).toBe(403);
  });

  it('from other machines needs keys and TLS', async () => {
    const { code, stderr } = await seriatim(nodes.endpoints, 'sqs', '--port', '0', '--host', '0.0.0.0');
    expect([code, stderr]).toEqual([2, expect.stringContaining('access keys and TLS')]);
    const half = { cluster: nodes.cluster, port: 0, host: '0.0.0.0', accessKeys: { id: 'x'.repeat(16) } };
    await expect(startSqsEndpoint(half)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  });

  it('to `seriatim sqs` with keys needs the right secret; SIGTERM ends it in order', async () => {
    const security = await TestSecurity.create();
    onTestFinished(() => security.destroy());
    const secret = 'a-secret-of-this-test';
    writeFileSync(security.file('keys.json'), JSON.stringify({ shop: secret }));
    const served = await EndpointProcess.start(nodes.endpoints, [
      ...['--port', '0', '--access-keys', security.file('keys.json')],
      ...['--https-certificate', security.file('node-1.pem'), '--https-key', security.file('node-1.key')],
    ]);
    onTestFinished(async () => void (await served.end('SIGKILL')));
    const requestHandler = { httpsAgent: new Agent({ ca: security.read('authority.pem') }) };
    const as = (accessKeyId: string, secretAccessKey: string): SQS =>
      sqsClient(served.url, { credentials: { accessKeyId, secretAccessKey }, requestHandler });
    await expect(as('other', secret).listQueues()).rejects.toMatchObject({ name: 'InvalidClientTokenId' });
    await expect(as('shop', 'wrong').listQueues()).rejects.toMatchObject({ name: 'SignatureDoesNotMatch' });
    const queue = await TestQueue.create(as('shop', secret));
    await queue.send('g', 'a');
    await queue.delete((await queue.receive())[0]);
    expect(await served.end('SIGTERM')).toBe(0);
  });
});
