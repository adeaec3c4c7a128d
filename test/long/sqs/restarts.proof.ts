/** Two endpoints behind a round-robin proxy restart in turn, while slow handlers work. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { EndpointProcess } from '../../support/endpoint-process.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { random } from '../../support/random.mjs';
import { sqsClient, TestQueue } from '../../support/sqs-client.ts';
import { FifoChecker } from './fifo-checker.ts';

/** Longer than the broker waits for a consumer that has crashed. */
const HANDLER_SECONDS = Number(process.env['SQS_HANDLER_SECONDS'] ?? 4);
const VISIBILITY_SECONDS = HANDLER_SECONDS + 20;
const GROUPS = 100;
const WORKERS = 120;
const SIGNALS = ['SIGKILL', 'SIGTERM', 'SIGTERM', 'SIGKILL'] as const;
const PATIENCE = { timeout: 240_000, interval: 50 };

/** Gives each request to the next endpoint, dead or alive. */
async function startProxy(endpoints: readonly EndpointProcess[]): Promise<string> {
  let turn = 0;
  const proxy = createServer((incoming, outgoing) => {
    const { url } = endpoints[turn++ % endpoints.length] as EndpointProcess;
    const forwarded = request(url, { method: 'POST', headers: incoming.headers }, (answer) =>
      pipeline(answer, outgoing.writeHead(answer.statusCode ?? 502, answer.headers), () => {}),
    );
    incoming.pipe(forwarded.on('error', () => outgoing.destroy()));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => proxy.close().closeAllConnections());
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

it('gives no group to two workers, loses nothing, and takes every delete', { timeout: 600_000 }, async () => {
  const nodes = await ProcessCluster.start({ nodes: 1 });
  onTestFinished(() => nodes.destroy());
  const start = () => EndpointProcess.start(nodes.endpoints, ['--port', '0', '--drain', '1s']);
  const endpoints = await Promise.all([start(), start()]);
  onTestFinished(async () => void (await Promise.all(endpoints.map((one) => one.end('SIGKILL')))));
  const requestHandler = { httpAgent: { maxSockets: 2 * WORKERS } };
  const sqs = sqsClient(await startProxy(endpoints), { maxAttempts: 1, requestHandler });
  const queue = await TestQueue.create(sqs, { VisibilityTimeout: String(VISIBILITY_SECONDS) });
  const checker = new FifoChecker();
  const figures = { sent: 0, deleted: 0, retries: 0 };
  const stop = new AbortController();
  onTestFinished(() => stop.abort());

  /** Repeats a call as the AWS libraries do: after a broken connection or a server's error. */
  async function retrying<T>(call: () => Promise<T>): Promise<T | undefined> {
    while (!stop.signal.aborted) {
      try {
        return await call();
      } catch (error) {
        const status = (error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode ?? 0;
        if (status >= 400 && status < 500) return void checker.violations.push(`refused: ${error}`);
        figures.retries++;
        await sleep(random() * 300);
      }
    }
    return undefined;
  }

  async function work(): Promise<void> {
    while (!stop.signal.aborted) {
      const messages =
        (await retrying(() => queue.receive({ WaitTimeSeconds: 3, MaxNumberOfMessages: 5 }))) ?? [];
      if (messages.length === 0) continue;
      checker.receive(messages, Number.POSITIVE_INFINITY);
      await sleep(HANDLER_SECONDS * 1000);
      for (const message of messages) checker.handle(message);
      for (const message of messages) checker.release(message);
      for (const message of messages.reverse()) {
        await retrying(() => queue.delete(message));
        checker.delete(message);
        figures.deleted++;
      }
    }
  }

  const workers = Array.from({ length: WORKERS }, work);
  for (const [round, signal] of SIGNALS.entries()) {
    const sends = Array.from({ length: GROUPS / 2 }, async (_, pair) => {
      const Entries = Array.from({ length: 10 }, (_, at) => {
        const MessageGroupId = `g${2 * pair + Math.floor(at / 5)}`;
        const MessageBody = `${MessageGroupId}:${round * 5 + (at % 5) + 1}`;
        return { Id: String(at), MessageGroupId, MessageBody, MessageDeduplicationId: MessageBody };
      });
      await retrying(() => sqs.sendMessageBatch({ QueueUrl: queue.QueueUrl, Entries }));
      figures.sent += Entries.length;
    });
    await Promise.all(sends);
    await expect.poll(() => checker.received, PATIENCE).toBeGreaterThan(figures.sent - GROUPS * 3);
    await endpoints[round % 2]?.end(signal);
    endpoints[round % 2] = await start();
  }
  await expect.poll(() => figures.deleted, PATIENCE).toBeGreaterThanOrEqual(figures.sent);
  await expect.poll(() => queue.counts(), PATIENCE).toEqual([0, 0]);
  stop.abort();
  await Promise.all(workers);
  console.log(JSON.stringify({ ...figures, received: checker.received }));
  expect(checker.violations.slice(0, 20)).toEqual([]);
  expect([checker.handled, checker.handledAgain]).toEqual([figures.sent, 0]);
});

it('neither parks nor throttles the groups that crashing endpoints only held', {
  timeout: 300_000,
}, async () => {
  const nodes = await ProcessCluster.start({ nodes: 1 });
  onTestFinished(() => nodes.destroy());
  const { topics, subscriptions } = nodes.cluster.admin;
  const topic = 'held.fifo';
  await topics.create({ name: topic, partitions: 1 });
  await subscriptions.create({ topic, name: 'sqs', maxDeliveries: 1 });
  const producer = nodes.cluster.producer();
  await Promise.all(
    Array.from({ length: GROUPS }, (_, at) => producer.send(topic, { group: `g${at}`, value: 'x' })),
  );
  await producer.close();
  const counts: unknown[] = [];
  for (const total of [1, 2, 3, GROUPS]) {
    const endpoint = await EndpointProcess.start(nodes.endpoints, ['--port', '0']);
    onTestFinished(async () => void (await endpoint.end('SIGKILL')));
    const queue = new TestQueue(sqsClient(endpoint.url), `${endpoint.url}/0/${topic}`);
    while (counts.length < total) {
      const messages = await queue.receive({ MaxNumberOfMessages: 1, VisibilityTimeout: 900 });
      expect(messages).toHaveLength(1);
      counts.push(messages[0]?.Attributes?.ApproximateReceiveCount);
    }
    expect(await queue.counts()).toEqual([GROUPS - total, total]);
    await endpoint.end('SIGKILL');
  }
  expect(new Set(counts)).toEqual(new Set(['1']));
});
