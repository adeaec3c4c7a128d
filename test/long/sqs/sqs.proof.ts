/** AWS clients keep order and lose nothing, while handlers fail and processes die. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Message } from '@aws-sdk/client-sqs';
import { expect, it, onTestFinished } from 'vitest';
import { EndpointProcess } from '../../support/endpoint-process.ts';
import { freePorts } from '../../support/free-ports.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { random, randomBelow } from '../../support/random.mjs';
import { sqsClient, TestQueue } from '../../support/sqs-client.ts';
import { FifoChecker } from './fifo-checker.ts';

const GROUPS = 500;
const MESSAGES = 20_000;
const SENDERS = 10;
const WORKERS = 16;
const VISIBILITY_SECONDS = 3;
/** Senders stay so far ahead of the workers, so that they still send when something dies. */
const BACKLOG_MAX = 4_000;
const PATIENCE = { timeout: 240_000, interval: 20 };

/** The senders and workers of one application. */
class Application {
  readonly checker = new FifoChecker();
  readonly figures = { sent: 0, repeatedSends: 0, failures: 0, timeouts: 0, failedRequests: 0 };
  readonly stop = new AbortController();
  readonly #queue: TestQueue;

  constructor(queue: TestQueue) {
    this.#queue = queue;
  }

  /** Sends to its share of the groups, five messages at a time. It repeats some batches. */
  async send(sender: number): Promise<void> {
    const batches: [string, string[]][] = [];
    for (let first = 1; first <= MESSAGES / GROUPS; first += 5) {
      for (let group = sender; group < GROUPS; group += SENDERS) {
        batches.push([`g${group}`, Array.from({ length: 5 }, (_, at) => `g${group}:${first + at}`)]);
      }
    }
    for (const [at, batch] of batches.entries()) {
      while (this.figures.sent - this.checker.handled > BACKLOG_MAX && !this.stop.signal.aborted)
        await sleep(20);
      await this.#store(...batch);
      this.figures.sent += 5;
      if (random() >= 0.05) continue;
      // A near one, because ids count for five minutes only.
      await this.#store(...(batches[Math.max(0, at - randomBelow(50))] ?? batch));
      this.figures.repeatedSends += 5;
    }
  }

  async work(): Promise<void> {
    while (!this.stop.signal.aborted) {
      try {
        const until = performance.now() + VISIBILITY_SECONDS * 1000;
        const messages = await this.#queue.receive({ WaitTimeSeconds: 1 });
        this.checker.receive(messages, until);
        await sleep(random() * 5);
        await this.#handle(messages);
      } catch {
        await this.#pause();
      }
    }
  }

  /** After a failure, it leaves the later messages of that group alone, as a FIFO client must. */
  async #handle(messages: readonly Message[]): Promise<void> {
    const { sqs, QueueUrl } = this.#queue;
    const failedGroups = new Set<string | undefined>();
    const [done, failed]: [Message[], Message[]] = [[], []];
    for (const message of messages) {
      const group = message.Attributes?.MessageGroupId;
      if (!failedGroups.has(group) && random() < 0.03) failedGroups.add(group);
      if (!failedGroups.has(group)) this.checker.handle(message);
      (failedGroups.has(group) ? failed : done).push(message);
    }
    this.figures.failures += failedGroups.size;
    for (const message of done)
      if (!failedGroups.has(message.Attributes?.MessageGroupId)) this.checker.release(message);
    if (done.length > 0) {
      const { Successful = [] } = await sqs.deleteMessageBatch({ QueueUrl, Entries: entriesOf(done) });
      for (const { Id } of Successful) this.checker.delete(done[Number(Id)] as Message);
    }
    if (failed.length === 0) return;
    if (random() < 0.1) {
      this.figures.timeouts += failedGroups.size;
      return;
    }
    for (const message of failed) this.checker.release(message);
    const Entries = entriesOf(failed).map((entry) => ({ ...entry, VisibilityTimeout: 0 }));
    await sqs.changeMessageVisibilityBatch({ QueueUrl, Entries });
  }

  async #store(group: string, bodies: readonly string[]): Promise<void> {
    while (!this.stop.signal.aborted) {
      const ids = await this.#queue.send(group, ...bodies).catch(() => this.#pause());
      if (ids === undefined) continue;
      for (const [at, body] of bodies.entries()) this.checker.identify(body, ids[at]);
      return;
    }
  }

  async #pause(): Promise<undefined> {
    this.figures.failedRequests++;
    await sleep(200);
    return undefined;
  }
}

const entriesOf = (messages: readonly Message[]): { Id: string; ReceiptHandle: string | undefined }[] =>
  messages.map(({ ReceiptHandle }, at) => ({ Id: String(at), ReceiptHandle }));

it('delivers 20,000 messages of 500 groups by the rules of SQS', { timeout: 600_000 }, async () => {
  const nodes = await ProcessCluster.start();
  onTestFinished(() => nodes.destroy());
  const args = ['--port', String((await freePorts(1))[0])];
  let endpoint = await EndpointProcess.start(nodes.endpoints, args);
  onTestFinished(async () => void (await endpoint.end('SIGKILL')));
  const sqs = sqsClient(endpoint.url, { maxAttempts: 1 });
  const queue = await TestQueue.create(sqs, { VisibilityTimeout: String(VISIBILITY_SECONDS) });
  const application = new Application(queue);
  const { checker } = application;
  onTestFinished(() => application.stop.abort());
  const handled = (count: number): Promise<void> =>
    expect.poll(() => checker.handled, PATIENCE).toBeGreaterThanOrEqual(count);

  const started = performance.now();
  const senders = Array.from({ length: SENDERS }, (_, sender) => application.send(sender));
  const workers = Array.from({ length: WORKERS }, () => application.work());
  await handled(MESSAGES / 4);
  await nodes.kill(await nodes.leaderOf(queue.name, 0));
  await handled(MESSAGES / 2);
  await endpoint.end('SIGKILL');
  const sentBeforeCrash = application.figures.sent;
  endpoint = await EndpointProcess.start(nodes.endpoints, args);
  await handled(MESSAGES);
  await Promise.all(senders);
  await expect.poll(() => queue.counts(), PATIENCE).toEqual([0, 0]);
  const seconds = Math.round((performance.now() - started) / 100) / 10;
  application.stop.abort();
  await Promise.all(workers);

  const { received, handledAgain, violations } = checker;
  console.log(
    JSON.stringify({ seconds, ...application.figures, received, handled: checker.handled, handledAgain }),
  );
  expect(violations.slice(0, 20)).toEqual([]);
  expect(await nodes.storedMessages(queue.name)).toBe(MESSAGES);
  expect(sentBeforeCrash).toBeLessThan(MESSAGES);
  expect(await endpoint.end('SIGTERM')).toBe(0);
  expect(nodes.unexpectedEnds).toEqual([]);
});
