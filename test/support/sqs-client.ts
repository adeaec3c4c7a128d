import { randomUUID } from 'node:crypto';
import { type Message, type ReceiveMessageRequest, SQS, type SQSClientConfig } from '@aws-sdk/client-sqs';

/** The AWS client, as an application makes it. Only `endpoint` differs. */
export function sqsClient(endpoint: string, config: SQSClientConfig = {}): SQS {
  const credentials = { accessKeyId: 'any', secretAccessKey: 'any' };
  return new SQS({ endpoint, region: 'eu-west-1', credentials, ...config });
}

/** One queue, with short forms of the calls that many tests make. */
export class TestQueue {
  readonly sqs: SQS;
  readonly name: string;
  readonly QueueUrl: string;

  constructor(sqs: SQS, QueueUrl: string) {
    this.sqs = sqs;
    this.QueueUrl = QueueUrl;
    this.name = QueueUrl.slice(QueueUrl.lastIndexOf('/') + 1);
  }

  static async create(sqs: SQS, attributes: Record<string, string> = {}): Promise<TestQueue> {
    const Attributes = { FifoQueue: 'true', ...attributes };
    const { QueueUrl = '' } = await sqs.createQueue({ QueueName: `${randomUUID()}.fifo`, Attributes });
    return new TestQueue(sqs, QueueUrl);
  }

  /** A `RedrivePolicy` with this queue as its target. */
  redrivePolicy(maxReceiveCount: number): string {
    const deadLetterTargetArn = `arn:aws:sqs:eu-west-1:000000000000:${this.name}`;
    return JSON.stringify({ deadLetterTargetArn, maxReceiveCount });
  }

  /** Sends one batch, and gives the message ids. Each body is its own deduplication id. */
  async send(MessageGroupId: string, ...bodies: readonly string[]): Promise<(string | undefined)[]> {
    const Entries = bodies.map((body, at) => ({
      Id: String(at),
      MessageGroupId,
      MessageBody: body,
      MessageDeduplicationId: body,
    }));
    const { Successful = [], Failed = [] } = await this.sqs.sendMessageBatch({
      QueueUrl: this.QueueUrl,
      Entries,
    });
    if (Failed.length > 0) throw new Error(JSON.stringify(Failed));
    return Successful.map(({ MessageId }) => MessageId);
  }

  /** A long poll for up to 10 messages with all attributes. */
  async receive(options: Partial<ReceiveMessageRequest> = {}): Promise<Message[]> {
    const { Messages = [] } = await this.sqs.receiveMessage({
      QueueUrl: this.QueueUrl,
      MaxNumberOfMessages: 10,
      WaitTimeSeconds: 20,
      MessageSystemAttributeNames: ['All'],
      MessageAttributeNames: ['All'],
      ...options,
    });
    return Messages;
  }

  delete(message: Message | undefined): Promise<unknown> {
    return this.sqs.deleteMessage({ QueueUrl: this.QueueUrl, ReceiptHandle: message?.ReceiptHandle });
  }

  changeVisibility(message: Message | undefined, VisibilityTimeout: number): Promise<unknown> {
    const { QueueUrl } = this;
    return this.sqs.changeMessageVisibility({
      QueueUrl,
      ReceiptHandle: message?.ReceiptHandle,
      VisibilityTimeout,
    });
  }

  /** The numbers of messages that wait, and that are in flight. */
  async counts(): Promise<number[]> {
    const { Attributes = {} } = await this.sqs.getQueueAttributes({
      QueueUrl: this.QueueUrl,
      AttributeNames: ['All'],
    });
    return [Attributes.ApproximateNumberOfMessages, Attributes.ApproximateNumberOfMessagesNotVisible].map(
      Number,
    );
  }
}

/** The bodies of messages. */
export const bodies = (messages: readonly Message[]): (string | undefined)[] =>
  messages.map(({ Body }) => Body);
