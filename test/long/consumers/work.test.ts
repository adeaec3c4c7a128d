/** The Work call on real nodes, with a worker that knows only work.proto. */
import { Buffer } from 'node:buffer';
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client, type MethodDefinition, type ServiceError } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { fromServiceError } from '@seriatim/protocol';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { credentialsOf } from '../../../packages/client/src/connection/credentials.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { repository } from '../../support/source-files.ts';
import { TestSecurity } from '../../support/test-security.ts';

interface Task {
  readonly id: number;
  readonly group: string;
  readonly attempt: number;
  readonly messages: readonly { readonly value: Buffer }[];
}

const options = { includeDirs: [join(repository, 'proto')], longs: Number, defaults: true };
const { Work } = loadSync('seriatim/v1/work.proto', options)['seriatim.v1.Workers'] as unknown as {
  readonly Work: MethodDefinition<object, { readonly tasks: readonly Task[] }>;
};

let security: TestSecurity;
let nodes: ProcessCluster;

beforeAll(async () => {
  security = await TestSecurity.create();
  // The longest time for stopping, so that a slow machine does not end the wait for a result.
  const settings = { shutdownMilliseconds: 60_000 };
  nodes = await ProcessCluster.start({ security, settings });
});
afterAll(async () => {
  await nodes?.destroy();
  security.destroy();
});

/** Creates a topic with the subscription `workers`, and sends one message to each of `groups`. */
async function fill(topic: string, groups: readonly string[], value = Buffer.from('v')): Promise<void> {
  const { admin } = nodes.cluster;
  await admin.topics.create({ name: topic, partitions: 3 });
  await admin.subscriptions.create({ topic, name: 'workers' });
  const producer = nodes.cluster.producer();
  await Promise.all(groups.map((group) => producer.send(topic, { group, value })));
  await producer.close();
}

function work(node: number, open: object, token = security.admin.token) {
  const address = nodes.endpoints[node - 1] ?? '';
  const { metadata, channel } = credentialsOf({ token, tls: security.tls });
  const [credentials, settings] = channel(address);
  const client = new Client(address, credentials, { ...settings, 'grpc.use_local_subchannel_pool': 1 });
  onTestFinished(() => client.close());
  const call = client.makeBidiStreamRequest(
    Work.path,
    Work.requestSerialize,
    Work.responseDeserialize,
    metadata,
  );
  const tasks: Task[] = [];
  call.on('data', (response) => tasks.push(...response.tasks));
  const status = new Promise<string>((resolve) => {
    call.on('error', (error) => resolve(fromServiceError(error as ServiceError).code));
    call.on('status', ({ code }) => code === 0 && resolve('OK'));
  });
  call.write({ open: { subscription: 'workers', ...open } });
  const finish = (done: readonly Task[], stop = false) =>
    call.write({ results: done.map(({ id }) => ({ task: id, outcome: 'TASK_OUTCOME_DONE' })), stop });
  return { call, tasks, status, finish };
}

test('one node gives the large messages of all partitions, and a cancelled task comes again', async () => {
  const value = Buffer.alloc(900_000, 'large');
  await fill('large', [...'abcdefghi'], value);
  const first = work(1, { topic: 'large', concurrency: 16 });
  await expect.poll(() => first.tasks.length).toBe(9);
  expect(first.tasks.every(({ messages }) => messages[0]?.value.equals(value))).toBe(true);
  first.call.cancel();

  const second = work(2, { topic: 'large', concurrency: 16 });
  await expect.poll(() => second.tasks.map(({ attempt }) => attempt)).toEqual(Array(9).fill(2));
  second.finish(second.tasks, true);
  expect(await second.status).toBe('OK');
  for (const group of 'abcdefghi')
    expect(await nodes.cluster.admin.groups.get('large', 'workers', group)).toMatchObject({
      settledSequence: 1,
    });
});

test('a revoked token ends its stream, and gets no new one', async () => {
  await fill('revoked', [...'abc']);
  const token = await nodes.cluster.admin.identities.create({ name: 'worker', allow: ['consume:revoked'] });
  const worker = work(1, { topic: 'revoked', concurrency: 3 }, token);
  await expect.poll(() => worker.tasks.length).toBe(3);
  await nodes.cluster.admin.identities.delete('worker');
  expect(await worker.status).not.toBe('OK');
  expect(await work(1, { topic: 'revoked' }, token).status).toBe('UNAUTHENTICATED');
});

test('a node that stops waits for the result of a task, and stores it', async () => {
  await fill('stopping', ['a', 'a']);
  const first = work(3, { topic: 'stopping' });
  await expect.poll(() => first.tasks.length).toBe(1);
  const stopped = nodes.stop(nodes.node(3));
  await expect.poll(() => work(3, { topic: 'none' }).status).toBe('SHUTTING_DOWN');
  first.finish(first.tasks);
  expect([await first.status, await stopped, first.tasks.length]).toEqual(['SHUTTING_DOWN', true, 1]);

  const second = work(1, { topic: 'stopping' });
  await expect.poll(() => second.tasks).toMatchObject([{ sequences: [2], attempt: 1 }]);
  second.call.cancel();
  expect(nodes.unexpectedEnds).toEqual([]);
});

test("the guide's worker handles all messages, and goes on at the next node after a kill", async () => {
  const open = await ProcessCluster.start();
  onTestFinished(() => open.destroy());
  await open.cluster.admin.topics.create({ name: 'orders', partitions: 3 });
  await open.cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing' });
  const guide = readFileSync(join(repository, 'docs/clients/any-language.md'), 'utf8');
  const program = /```js\n(.*?)```/s.exec(guide)?.[1] ?? '';
  const worker = spawn(process.execPath, ['--input-type=module', '--eval', program], {
    cwd: repository,
    env: { ...process.env, SERIATIM_ENDPOINTS: open.endpoints.join() },
  });
  onTestFinished(() => void worker.kill());
  let output = '';
  worker.stdout.on('data', (text) => {
    output += text;
  });
  const producer = open.cluster.producer();
  const handled = async (value: string): Promise<void> => {
    await Promise.all([...'abcdef'].map((group) => producer.send('orders', { group, value })));
    for (const group of 'abcdef') await expect.poll(() => output).toContain(`${group} ${value}\n`);
  };
  await handled('before');
  await open.kill(open.node(1));
  await handled('after');
  await producer.close();
});
