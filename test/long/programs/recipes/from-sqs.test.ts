import { setTimeout } from 'node:timers/promises';
import { CreateQueueCommand, SQSClient } from '@aws-sdk/client-sqs';
import { OrderedProducer } from '@seriatim/client';
import { startSqsEndpoint } from '@seriatim/sqs';
import { expect, it, onTestFinished, vi } from 'vitest';
import {
  drained,
  type Handler,
  openQueue,
  type SqsQueue,
  sendNatively,
  sendWithSqs,
  workNatively,
  workWithSqs,
} from '../../../../examples/recipes/from-sqs.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { random } from '../../../support/random.mjs';
import { eventually, type History, record, settled, sizeOf, storedIn } from './history.ts';

vi.stubEnv('AWS_REGION', 'eu-west-1');
vi.stubEnv('AWS_ACCESS_KEY_ID', 'any');
vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'any');

async function startSide(count: number): Promise<{ nodes: ProcessCluster; queue: SqsQueue }> {
  const nodes = await ProcessCluster.start({ nodes: count });
  onTestFinished(() => nodes.destroy());
  const endpoint = await startSqsEndpoint({ cluster: nodes.cluster, port: 0 });
  onTestFinished(() => endpoint.close());
  const creation = new CreateQueueCommand({ QueueName: 'orders.fifo', Attributes: { FifoQueue: 'true' } });
  await new SQSClient({ endpoint: endpoint.url }).send(creation);
  return { nodes, queue: await openQueue(endpoint.url) };
}

/** Starts two workers, and gives the function that stops them. */
function startWorkers(work: (signal: AbortSignal) => Promise<void>): () => Promise<void> {
  const stopping = new AbortController();
  const working = Promise.all([work(stopping.signal), work(stopping.signal)]);
  const stop = async (): Promise<void> => {
    stopping.abort();
    await working;
  };
  onTestFinished(stop);
  return stop;
}

it('keeps the order of each group under load, from the old queue to the native client', async () => {
  // A cluster of its own plays the part of AWS.
  const [old, next] = await Promise.all([startSide(1), startSide(3)]);
  const { cluster } = next.nodes;
  const producer = new OrderedProducer({ cluster });
  const sent: History = {};
  const handled: History = {};
  const handler: Handler = async (group, body) => {
    await setTimeout(2);
    record(handled, group, body);
  };
  /** Waits until each group has sent more. Then no call from before is still on its way. */
  const moreLoad = async (): Promise<void> => {
    const targets = groups.map((group) => [group, (sent[group]?.length ?? 0) + 10] as const);
    await eventually('more load', () => targets.every(([group, n]) => (sent[group]?.length ?? 0) >= n));
  };
  const groups = Array.from({ length: 10 }, (_, order) => `order-${order}`);
  let send = (group: string, body: string): Promise<void> => sendWithSqs(old.queue, group, body);
  let sending = true;
  const senders = groups.map(async (group) => {
    for (let turn = 0; sending; turn++) {
      await send(group, String(turn));
      record(sent, group, String(turn));
      await setTimeout(50);
    }
  });

  try {
    await moreLoad();
    // Step 1. The old workers start late, so that the old queue surely has a backlog.
    send = (group, body) => sendWithSqs(next.queue, group, body);
    await moreLoad();
    const stopOld = startWorkers((signal) => workWithSqs(old.queue, handler, signal));
    await drained(old.queue, 1);
    const stopSqs = startWorkers((signal) => workWithSqs(next.queue, handler, signal));
    await stopOld();
    const target = sizeOf(handled) + 50;
    await eventually('work through the endpoint', () => sizeOf(handled) >= target);

    // Step 2, as a rolling deployment: old and new code run together for a while.
    let native = 0;
    const counting: Handler = (group, body) => handler(group, body).then(() => void native++);
    startWorkers((signal) => workNatively(cluster, counting, signal));
    // The endpoint keeps the groups that have a backlog. New groups go to either kind of worker.
    for (let order = 0; native === 0; order++) {
      expect(order, 'new groups before a native worker got one').toBeLessThan(2_000);
      await send(`new-${order}`, '0');
      record(sent, `new-${order}`, '0');
    }
    await moreLoad();
    await stopSqs();
    send = (group, body) =>
      random() < 0.5 ? sendNatively(producer, group, body) : sendWithSqs(next.queue, group, body);
    await moreLoad();
    send = (group, body) => sendNatively(producer, group, body);
    await moreLoad();
  } finally {
    sending = false;
    await Promise.all(senders);
    await producer.close();
  }
  await settled(cluster, 'orders.fifo', 'sqs');

  expect(handled).toEqual(sent);
  const after = sizeOf(await storedIn(cluster, 'orders.fifo'));
  console.log(`SQS: ${sizeOf(sent) - after} old and ${after} new messages, each handled once and in order`);
});
