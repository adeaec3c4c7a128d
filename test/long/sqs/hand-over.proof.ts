/** Clients of the SQS endpoint do not notice that the leaders of their queue move. */
import { startSqsEndpoint } from '@seriatim/sqs';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { sqsClient, TestQueue } from '../../support/sqs-client.ts';
import { untilSettled } from '../../support/subscriptions.ts';
import { MovingLeaders } from '../consumers/moving-leaders.ts';

const TOPIC = 'jobs.fifo';
const WORKERS = 16;

it('planned hand-overs repeat no message, and refuse no delete', { timeout: 600_000 }, async () => {
  const nodes = await ProcessCluster.start();
  onTestFinished(() => nodes.destroy());
  const { topics, subscriptions } = nodes.cluster.admin;
  await topics.create({ name: TOPIC, partitions: 12 });
  await subscriptions.create({ topic: TOPIC, name: 'sqs' });
  const endpoint = await startSqsEndpoint({ cluster: nodes.cluster, port: 0 });
  const queue = new TestQueue(sqsClient(endpoint.url, { maxAttempts: 1 }), `${endpoint.url}/0/${TOPIC}`);
  const leaders = new MovingLeaders(nodes, TOPIC, 0);
  const end = new AbortController();
  onTestFinished(() => {
    end.abort();
    return endpoint.close({ drainMilliseconds: 0 });
  });

  async function work(): Promise<void> {
    while (!end.signal.aborted) {
      const messages = await queue.receive({ WaitTimeSeconds: 1, VisibilityTimeout: 600 });
      for (const { Body, Attributes: { MessageGroupId = '', ApproximateReceiveCount } = {} } of messages)
        await leaders.handle(MessageGroupId, Body, Number(ApproximateReceiveCount));
      await Promise.all(messages.map((message) => queue.delete(message)));
    }
  }

  async function load(): Promise<void> {
    await leaders.run(20);
    await untilSettled(nodes.endpoints, TOPIC, 'sqs', 120_000);
    end.abort();
  }

  await Promise.all([load(), ...Array.from({ length: WORKERS }, work)]);
  console.log(JSON.stringify(leaders.figures));
  expect(leaders.record.violations.slice(0, 20)).toEqual([]);
});
