/** What infrastructure code does. Two endpoints at different nodes answer its calls in turn. */
import type { SQS } from '@aws-sdk/client-sqs';
import { Cluster } from '@seriatim/client';
import { type SqsEndpoint, startSqsEndpoint } from '@seriatim/sqs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { sharedCluster } from '../../support/shared-cluster.ts';
import { sqsClient, TestQueue } from '../../support/sqs-client.ts';

type Texts = Record<string, string>;
const served: { cluster: Cluster; endpoint: SqsEndpoint }[] = [];
const clients: SQS[] = [];
const lines: string[] = [];
const nodes = sharedCluster();

const next = (): SQS => clients.reverse()[0] as SQS;
const attributesOf = async (QueueUrl: string): Promise<Texts> =>
  (await next().getQueueAttributes({ QueueUrl, AttributeNames: ['All'] })).Attributes ?? {};

beforeAll(async () => {
  for (const address of nodes.endpoints.slice(1)) {
    const cluster = new Cluster({ endpoints: [address] });
    const log = (line: string): void => void lines.push(line);
    const endpoint = await startSqsEndpoint({
      cluster,
      port: 0,
      strict: true,
      limits: { openQueuesMax: 1 },
      log,
    });
    served.push({ cluster, endpoint });
    clients.push(sqsClient(endpoint.url));
  }
});

afterAll(async () => {
  for (const { cluster, endpoint } of served) {
    await endpoint.close({ drainMilliseconds: 0 });
    cluster.close();
  }
});

// The calls are those of internal/service/sqs/queue.go in hashicorp/terraform-provider-aws.
it("answers the calls of Terraform's aws_sqs_queue: create, plan, update and destroy", async () => {
  const created = {
    FifoQueue: 'true',
    DelaySeconds: '0',
    MaximumMessageSize: '262144',
    MessageRetentionPeriod: '345600',
    ReceiveMessageWaitTimeSeconds: '0',
    VisibilityTimeout: '30',
    RedrivePolicy: (await TestQueue.create(next())).redrivePolicy(4),
  };
  const tags = { stage: 'test', team: 'shop' };
  const { QueueUrl = '' } = await next().createQueue({ QueueName: 'shop.fifo', Attributes: created, tags });
  // The provider needs six matching answers in a row. A missing attribute matches an empty one.
  const propagated = async (wanted: Texts): Promise<void> => {
    for (let count = 0; count < 6; count++) {
      const found = await attributesOf(QueueUrl);
      for (const [name, value] of Object.entries(wanted)) expect(found[name] ?? '', name).toBe(value);
    }
  };
  const refresh = async () => [await attributesOf(QueueUrl), (await next().listQueueTags({ QueueUrl })).Tags];
  await propagated(created);
  const state = await refresh();
  expect(state).toMatchObject([{ QueueArn: 'arn:aws:sqs:eu-west-1:000000000000:shop.fifo' }, tags]);
  // It takes the name from the URL, and plans no change if a refresh finds the same state.
  expect(new URL(QueueUrl).pathname).toBe('/000000000000/shop.fifo');
  expect(await refresh()).toEqual(state);

  const updated = {
    ContentBasedDeduplication: 'true',
    DeduplicationScope: 'messageGroup',
    FifoThroughputLimit: 'perMessageGroupId',
    DelaySeconds: '90',
    SqsManagedSseEnabled: 'false',
    KmsDataKeyReusePeriodSeconds: '600',
    Policy: '',
    RedriveAllowPolicy: '{"redrivePermission":"denyAll"}',
    RedrivePolicy: '',
  };
  await next().untagQueue({ QueueUrl, TagKeys: ['stage'] });
  await next().tagQueue({ QueueUrl, Tags: { team: 'billing', empty: '' } });
  await next().setQueueAttributes({ QueueUrl, Attributes: updated });
  await propagated({ ...created, ...updated });
  expect((await refresh())[1]).toEqual({ team: 'billing', empty: '' });
  expect(lines.filter((line) => line.includes('shop.fifo'))).toEqual([expect.stringContaining('moves to')]);

  await next().deleteQueue({ QueueUrl });
  const gone = { name: 'QueueDoesNotExist', Code: 'AWS.SimpleQueueService.NonExistentQueue' };
  for (let count = 0; count < 15; count++) await expect(attributesOf(QueueUrl)).rejects.toMatchObject(gone);
  const again = next().createQueue({ QueueName: 'shop.fifo', Attributes: created });
  await expect(again).rejects.toMatchObject({ name: 'QueueDeletedRecently' });
});

it('refuses the 51st tag', async () => {
  const { QueueUrl } = await TestQueue.create(next());
  const Tags = Object.fromEntries(Array.from({ length: 50 }, (_, at) => [`key-${at}`, 'v'.repeat(256)]));
  await next().tagQueue({ QueueUrl, Tags });
  await expect(next().tagQueue({ QueueUrl, Tags: { more: '' } })).rejects.toThrow('at most 50');
});

it('opens no queue for attributes, and reads the last write also where the queue is open', async () => {
  const [used, idle] = [await TestQueue.create(next()), await TestQueue.create(next())];
  await used.send('g', 'a');
  for (const { QueueUrl } of [used, idle]) {
    for (const VisibilityTimeout of ['1', '2']) {
      await next().setQueueAttributes({ QueueUrl, Attributes: { VisibilityTimeout } });
      for (const _ of served) expect(await attributesOf(QueueUrl)).toMatchObject({ VisibilityTimeout });
    }
  }
  await idle.sqs.purgeQueue({ QueueUrl: used.QueueUrl });
  const second = used.sqs.purgeQueue({ QueueUrl: used.QueueUrl });
  await expect(second).rejects.toMatchObject({ name: 'PurgeQueueInProgress' });
});
