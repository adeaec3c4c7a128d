/** `seriatim sqs` before a secured cluster: rights, new keys, health and metrics. */

import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:tls';
import type { SQS } from '@aws-sdk/client-sqs';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { EndpointProcess } from '../../support/endpoint-process.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { callHttp } from '../../support/security-probe.ts';
import { bodies, sqsClient, TestQueue } from '../../support/sqs-client.ts';
import { TestSecurity } from '../../support/test-security.ts';

const PATIENCE = { timeout: 30_000 };
const secret = 'a-secret-of-this-test';
const keys: Record<string, unknown> = { root: secret };
let security: TestSecurity;
let nodes: ProcessCluster;
let endpoint: EndpointProcess;

const writeKeys = (text: string): void => writeFileSync(security.file('keys.json'), text);
const as = (accessKeyId: string): SQS =>
  sqsClient(endpoint.url, { credentials: { accessKeyId, secretAccessKey: secret } });
const outcome = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'OK',
    ({ name }) => name,
  );
const status = async (path: string): Promise<number> => (await fetch(endpoint.url + path)).status;
const start = (...args: string[]): Promise<EndpointProcess> =>
  startWith(`--token=${security.admin.token}`, ...args);
const startWith = (...args: string[]): Promise<EndpointProcess> =>
  EndpointProcess.start(nodes.endpoints, [
    ...['--port', '0', '--tls-authority', security.tls.authorityFile],
    ...args,
  ]);

beforeAll(async () => {
  security = await TestSecurity.create();
  nodes = await ProcessCluster.start({ nodes: 1, security });
  for (const name of ['produce', 'consume', 'admin']) {
    const token = await nodes.cluster.admin.identities.create({ name, allow: [`${name}:shop*`] });
    keys[name] = { secret, token };
  }
  writeKeys(JSON.stringify(keys));
  endpoint = await start('--access-keys', security.file('keys.json'));
});
afterAll(async () => {
  await endpoint?.end('SIGKILL');
  await nodes?.destroy();
  security?.destroy();
});

it('gives each key only the rights of its token', async () => {
  const foreign = await TestQueue.create(as('root'));
  const Attributes = { FifoQueue: 'true' };
  const { QueueUrl = '' } = await as('admin').createQueue({ QueueName: 'shop.fifo', Attributes });
  const [producer, consumer] = [
    new TestQueue(as('produce'), QueueUrl),
    new TestQueue(as('consume'), QueueUrl),
  ];
  await producer.send('g', 'a');
  const [message] = await consumer.receive();
  const deadLetterTargetArn = `arn:aws:sqs:eu-west-1:000000000000:${foreign.name}`;
  const RedrivePolicy = JSON.stringify({ deadLetterTargetArn, maxReceiveCount: 1 });
  const refused = [
    producer.receive(),
    producer.delete(message),
    producer.changeVisibility(message, 0),
    consumer.send('g', 'b'),
    consumer.sqs.purgeQueue({ QueueUrl }),
    consumer.sqs.deleteQueue({ QueueUrl }),
    consumer.sqs.tagQueue({ QueueUrl, Tags: { a: 'b' } }),
    as('admin').getQueueAttributes({ QueueUrl: foreign.QueueUrl }),
    as('admin').createQueue({ QueueName: 'other.fifo', Attributes }),
    as('admin').createQueue({ QueueName: 'shop2.fifo', Attributes: { ...Attributes, RedrivePolicy } }),
    as('admin').setQueueAttributes({ QueueUrl, Attributes: { RedrivePolicy } }),
  ];
  expect(await Promise.all(refused.map(outcome))).toEqual(refused.map(() => 'AccessDenied'));
  await consumer.delete(message);
  expect((await producer.sqs.listQueues()).QueueUrls).toEqual([QueueUrl]);
  await nodes.cluster.admin.identities.delete('produce');
  await expect.poll(() => outcome(producer.send('g', 'a')), PATIENCE).toBe('AccessDenied');
});

it('loads new keys, and keeps the old ones while the file is broken', async () => {
  for (const [text, complaint] of [
    [`{"new": "${secret}`, 'is not JSON'],
    [JSON.stringify({ new: { secret, Token: 'a' } }), 'needs a "token"'],
  ] as const) {
    writeKeys(text);
    await expect.poll(() => endpoint.log, PATIENCE).toContain(complaint);
    await as('root').listQueues();
  }
  writeKeys(JSON.stringify({ new: secret }));
  await expect.poll(() => outcome(as('new').listQueues()), PATIENCE).toBe('OK');
  expect(await outcome(as('root').listQueues())).toBe('InvalidClientTokenId');
  expect(endpoint.log).not.toContain(secret);
});

it('loads a new certificate, and keeps the old one until the key fits', async () => {
  const copy = (node: number, end: string): string => {
    writeFileSync(security.file(`sqs.${end}`), security.read(`node-${node}.${end}`));
    return security.file(`sqs.${end}`);
  };
  const served = await start('--https-certificate', copy(2, 'pem'), '--https-key', copy(2, 'key'));
  onTestFinished(async () => void (await served.end('SIGKILL')));
  const name = async (): Promise<unknown> => {
    const socket = connect(Number(new URL(served.url).port), '127.0.0.1', {
      ca: security.read('authority.pem'),
    });
    await once(socket, 'secureConnect');
    const { subject } = socket.getPeerCertificate();
    socket.destroy();
    return subject.CN;
  };
  copy(3, 'pem');
  await expect.poll(() => served.log, PATIENCE).toContain('Keeping');
  expect(await name()).toBe('seriatim-node-2');
  copy(3, 'key');
  await expect.poll(name, PATIENCE).toBe('seriatim-node-3');
  const { text } = await callHttp(Number(new URL(served.url).port), security.admin, '/metrics');
  const expiry = Date.parse(new X509Certificate(security.read('node-3.pem')).validTo) / 1000;
  expect(text).toContain(`\nsqs_certificate_expiry_timestamp_seconds ${expiry}\n`);
});

it('follows its own token while clients send and receive', async () => {
  const { identities } = nodes.admin;
  const file = security.file('sqs.token');
  writeFileSync(file, await identities.create({ name: 'sqs-1', allow: ['admin:*'] }));
  const served = await startWith('--token-file', file);
  onTestFinished(async () => void (await served.end('SIGKILL')));
  const queue = await TestQueue.create(sqsClient(served.url, { maxAttempts: 1 }));
  let sent = 0;
  const exchange = async (): Promise<void> => {
    await queue.send('g', String(++sent));
    const messages = await queue.receive();
    expect(bodies(messages)).toEqual([String(sent)]);
    await queue.delete(messages[0]);
  };
  // The endpoint reads the file, and the node ends the streams of a revoked token, within a second.
  const exchangeForASecond = async (): Promise<void> => {
    for (const end = Date.now() + 1_000; Date.now() < end; ) await exchange();
    await exchange();
  };
  await exchange();
  writeFileSync(file, await identities.create({ name: 'sqs-2', allow: ['admin:*'] }));
  await exchangeForASecond();
  await Promise.all([identities.delete('sqs-1'), exchangeForASecond()]);
});

it('refuses the Query protocol in XML', async () => {
  const answer = await fetch(endpoint.url, { method: 'POST', body: 'Action=ListQueues' });
  expect([answer.status, await answer.text()]).toEqual([
    400,
    expect.stringMatching(/^<ErrorResponse>.*JSON/),
  ]);
});

it('gives metrics only for a secret, and counts unknown actions together', async () => {
  await fetch(endpoint.url, { method: 'POST', headers: { 'x-amz-target': 'AmazonSQS.Unknown' } });
  expect(await status('/metrics')).toBe(403);
  const answer = await fetch(`${endpoint.url}/metrics`, { headers: { authorization: `Bearer ${secret}` } });
  expect(await answer.text()).toContain(
    'sqs_request_seconds_count{action="other",code="IncompleteSignature"} 1',
  );
});

it('keeps receipts in memory if its token has no rights on sqs-receipts', async () => {
  const allow = ['admin:own*', 'admin:sqs-attributes'];
  const token = await nodes.cluster.admin.identities.create({ name: 'narrow', allow });
  const narrow = await startWith(`--token=${token}`);
  onTestFinished(async () => void (await narrow.end('SIGKILL')));
  const queue = new TestQueue(sqsClient(narrow.url), `${narrow.url}/0/own.fifo`);
  await queue.sqs.createQueue({ QueueName: queue.name, Attributes: { FifoQueue: 'true' } });
  await queue.send('g', 'a');
  expect(await queue.counts()).toEqual([1, 0]);
  const [message] = await queue.receive();
  expect(await queue.counts()).toEqual([0, 1]);
  await queue.delete(message);
  expect(await queue.counts()).toEqual([0, 0]);
});

it('is alive but not ready without its cluster', async () => {
  await expect.poll(() => status('/readyz'), PATIENCE).toBe(200);
  await nodes.killAll();
  await expect.poll(() => status('/readyz'), PATIENCE).toBe(503);
  expect(await status('/livez')).toBe(200);
});
