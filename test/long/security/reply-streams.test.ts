/** The limits of an identity also hold for streams that wait for replies. */
import { Client, type ServiceError } from '@grpc/grpc-js';
import { Cluster, type NewIdentity } from '@seriatim/client';
import { fromServiceError, METHODS } from '@seriatim/protocol';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { credentialsOf } from '../../../packages/client/src/connection/credentials.ts';
import { pause } from '../../../scripts/lib/node-process.mjs';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TestSecurity } from '../../support/test-security.ts';

const TOPICS = ['first', 'second'];
let security: TestSecurity;
let nodes: ProcessCluster;
const workers: { close(): Promise<unknown> }[] = [];

beforeAll(async () => {
  security = await TestSecurity.create();
  nodes = await ProcessCluster.start({ security, nodes: 1 });
  for (const topic of TOPICS) {
    await nodes.admin.topics.create({ name: topic, partitions: 1 });
    await nodes.admin.subscriptions.create({ topic, name: 'echo', steps: true });
    const worker = nodes.cluster.consumer({ topic, subscription: 'echo', steps: true });
    workers.push(worker);
    void worker.run(({ value }, step) => step.reply(value));
  }
});
afterAll(async () => {
  await Promise.all(workers.map((worker) => worker.close()));
  await nodes?.destroy();
  security.destroy();
});

const tokenWith = (name: string, limits: NonNullable<NewIdentity['limits']>): Promise<string> =>
  nodes.admin.identities.create({ name, allow: ['produce:*', 'read:*'], limits });

test('each request of a stream counts for the rate', async () => {
  const address = nodes.endpoints[0] ?? '';
  const token = await tokenWith('hasty', { requestsPerSecond: 1 });
  const { metadata, channel } = credentialsOf({ token, tls: security.tls });
  const client = new Client(address, ...channel(address));
  onTestFinished(() => client.close());
  const sent = await nodes.cluster.producer().send('first', { group: 'g', value: '' });
  const receipt = { ...sent, group: 'g', routeEpoch: sent.routeEpoch ?? 0 };
  const request = { topic: 'first', name: 'echo', receipts: [receipt], timeoutMs: 0 };
  const { path, requestSerialize, responseDeserialize } = METHODS.AwaitRepliesStream;
  const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
  let answers = 0;
  const end = new Promise((resolve) => {
    stream.on('data', () => (++answers < 100 ? stream.write(request) : resolve('no limit')));
    stream.on('error', (error) => resolve(fromServiceError(error as ServiceError).reached?.name));
  });
  stream.write(request);
  expect(await end).toBe('requests_per_second');
  expect(answers).toBeGreaterThan(0);
});

test('an idle stream does not keep a call from another topic', async () => {
  const token = await tokenWith('narrow', { streams: 2 });
  const cluster = new Cluster({ endpoints: nodes.endpoints, tls: security.tls, token, quiet: true });
  onTestFinished(() => cluster.close());
  const producer = cluster.producer();
  const call = async (topic: string): Promise<string> =>
    String(await producer.call(topic, 'echo', { group: 'g', value: topic }));
  await call('first');
  let isDone = false;
  const second = call('second').finally(() => {
    isDone = true;
  });
  // These calls keep the stream from ending by itself.
  while (!isDone) {
    await pause(300);
    await call('first');
  }
  expect(await second).toBe('second');
});
