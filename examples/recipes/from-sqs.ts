/** Moves an application from an SQS FIFO queue to a topic, while it runs. */
import { randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import {
  GetQueueAttributesCommand,
  GetQueueUrlCommand,
  type QueueAttributeName,
  SendMessageCommand,
  SQSClient,
} from '@aws-sdk/client-sqs';
import type { Cluster, OrderedProducer } from 'seriatim';
import { Consumer } from 'sqs-consumer';

/** At the SQS endpoint, a queue is the topic of the same name with the subscription `sqs`. */
const NAME = 'orders.fifo';
const POLL_MILLISECONDS = 250;
const UNFINISHED: QueueAttributeName[] = [
  'ApproximateNumberOfMessages',
  'ApproximateNumberOfMessagesNotVisible',
  'ApproximateNumberOfMessagesDelayed',
];

/** Your code. It is the same in every step. */
export type Handler = (group: string, body: string) => Promise<void>;

/** A queue, at AWS or at Seriatim's SQS endpoint. */
export interface SqsQueue {
  readonly sqs: SQSClient;
  readonly url: string;
}

/** Step 1 changes only `endpoint`: undefined means AWS. */
export async function openQueue(endpoint: string | undefined): Promise<SqsQueue> {
  const sqs = new SQSClient(endpoint === undefined ? {} : { endpoint });
  const { QueueUrl = '' } = await sqs.send(new GetQueueUrlCommand({ QueueName: NAME }));
  return { sqs, url: QueueUrl };
}

/** The sender that you have today. */
export async function sendWithSqs({ sqs, url }: SqsQueue, group: string, body: string): Promise<void> {
  const message = { MessageGroupId: group, MessageBody: body, MessageDeduplicationId: randomUUID() };
  await sqs.send(new SendMessageCommand({ QueueUrl: url, ...message }));
}

/** The worker that you have today. Resolves when `signal` has stopped it. */
export async function workWithSqs(queue: SqsQueue, handler: Handler, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  const consumer = Consumer.create({
    sqs: queue.sqs,
    queueUrl: queue.url,
    // With a larger batch, `handleMessage` would run for several messages of a group at once.
    batchSize: 1,
    suppressFifoWarning: true,
    messageSystemAttributeNames: ['MessageGroupId'],
    // Stopping waits for the running poll and its handler.
    waitTimeSeconds: 1,
    pollingCompleteWaitTimeMs: 20_000,
    handleMessage: async (message) => {
      await handler(message.Attributes?.MessageGroupId ?? '', message.Body ?? '');
      return message;
    },
  });
  consumer.on('error', (error) => console.error(error));
  consumer.on('processing_error', (error) => console.error(error));
  signal.addEventListener('abort', () => consumer.stop(), { once: true });
  consumer.start();
  await new Promise<void>((resolve) => consumer.once('stopped', () => resolve()));
}

/**
 * Step 1: call this when no sender uses the old queue any more, and start the new queue's workers
 * after it. The counts of SQS lag, so they must stay 0 for `quietMilliseconds`.
 */
export async function drained({ sqs, url }: SqsQueue, quietMilliseconds = 180_000): Promise<void> {
  const question = new GetQueueAttributesCommand({ QueueUrl: url, AttributeNames: UNFINISHED });
  let emptySince = Number.POSITIVE_INFINITY;
  while (performance.now() - emptySince < quietMilliseconds) {
    await setTimeout(POLL_MILLISECONDS);
    const { Attributes } = await sqs.send(question);
    const isEmpty = UNFINISHED.every((name) => Attributes?.[name] === '0');
    emptySince = isEmpty ? Math.min(emptySince, performance.now()) : Number.POSITIVE_INFINITY;
  }
}

/** Step 2, first: this replaces `workWithSqs`. Both kinds of workers may run at the same time. */
export function workNatively(cluster: Cluster, handler: Handler, signal: AbortSignal): Promise<void> {
  return cluster
    .consumer({ topic: NAME, subscription: 'sqs' })
    .run(({ group, value }) => handler(group, value.toString()), { signal });
}

/** Step 2, then: this replaces `sendWithSqs`. Both kinds of senders may run at the same time. */
export async function sendNatively(producer: OrderedProducer, group: string, body: string): Promise<void> {
  await producer.send(NAME, { group, value: body });
}
