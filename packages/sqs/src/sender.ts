import { type Cluster, DEFAULT_PRODUCER_CONFIG, type OrderedProducer, SeriatimError } from '@seriatim/client';
import { type ErrorCode, encodeGroupField, messageSize, RefusalError } from '@seriatim/protocol';
import { DeduplicationWindow, type Place, WINDOW_MILLISECONDS } from './deduplication-window.ts';
import { DEDUPLICATION_HEADER, headerText, type OutgoingMessage } from './message-format.ts';
import { SqsError } from './sqs-error.ts';

/**
 * The producer keeps trying long after a request has given up. The client's retry then joins the
 * first attempt, and a partition without a leader does not disturb the other ones.
 */
const PRODUCER_CONFIG = { timeoutMilliseconds: 3_600_000 } as const;

/**
 * Stores the messages of one queue, each deduplication id once. It is a named producer, so it is
 * the only writer of such ids until another sender opens. Then it is `spent`.
 */
export class Sender {
  /** True if the window may miss a stored message. Only a new sender can go on then. */
  spent = false;
  /** True if ids count per group, not per queue. */
  readonly perGroup: boolean;
  /** Resolves when the sender can send. If it rejects, the sender is spent. */
  readonly opened: Promise<void>;
  readonly #cluster: Cluster;
  readonly #topic: string;
  readonly #window: DeduplicationWindow;
  readonly #named: OrderedProducer;
  /** For groups that have forgotten the named producer, and so refuse it for ever. */
  readonly #unnamed: OrderedProducer;
  readonly #refusingGroups = new Set<string>();

  constructor(cluster: Cluster, topic: string, perGroup: boolean, idsMax: number) {
    const producerName = `sqs:${topic}`;
    this.#cluster = cluster;
    this.#topic = topic;
    this.perGroup = perGroup;
    this.#window = new DeduplicationWindow(() => cluster.clock.now(), idsMax);
    this.#named = cluster.producer({ producerName, ...PRODUCER_CONFIG });
    this.#unnamed = cluster.producer(PRODUCER_CONFIG);
    this.opened = this.#fence(producerName)
      .then(() => this.#restore())
      .catch((error: unknown) => {
        this.close();
        throw error;
      });
  }

  /**
   * Stores each message, or finds its earlier copy. Messages keep the order of the calls. At a
   * limit it refuses the whole batch, because a client's retry of a part would change the order.
   */
  send(messages: readonly OutgoingMessage[]): Promise<PromiseSettledResult<Place>[]> {
    const { pendingBytesMax, pendingMessagesMax } = DEFAULT_PRODUCER_CONFIG;
    // Below these limits, the producer accepts a whole batch. So it never refuses only a part.
    for (const { pendingBytes, pendingMessages } of [this.#named, this.#unnamed]) {
      if (pendingBytes < pendingBytesMax && pendingMessages < pendingMessagesMax) continue;
      throw new SqsError('RequestThrottled', `${pendingBytes} bytes of this queue wait for the cluster`);
    }
    this.#window.requireRoom(
      messages.map(({ message, deduplicationId }) => this.#key(message.group, deduplicationId)),
    );
    return Promise.allSettled(messages.map((message) => this.#sendOne(message)));
  }

  #sendOne({ message, deduplicationId }: OutgoingMessage): Promise<Place> {
    const { group } = message;
    return this.#window.once(this.#key(group, deduplicationId), async () => {
      requireSize(message);
      const producer = this.#refusingGroups.has(group) ? this.#unnamed : this.#named;
      try {
        return await producer.send(this.#topic, message);
      } catch (error) {
        if (!(error instanceof SeriatimError)) throw error;
        if (error.outcome === 'unknown' || error.code === 'PRODUCER_FENCED') this.close();
        if (error.code === 'WRITER_UNKNOWN') this.#refusingGroups.add(group);
        // In SQS, a refused message does not stop later ones.
        producer.resumeGroup(this.#topic, group);
        throw error;
      }
    });
  }

  /** Fails all messages that are on their way. They may be stored. */
  close(): void {
    this.spent = true;
    this.#named.abort();
    this.#unnamed.abort();
  }

  /**
   * Makes every partition refuse earlier senders. The producer alone would go on without a
   * partition that does not answer, and a late message could arrive there after it was read.
   */
  async #fence(producerName: string): Promise<void> {
    let identity = { producerId: 0, epoch: 0 };
    this.#named.events.once('identity', ({ producerId, epoch }) => {
      identity = { producerId, epoch };
    });
    await this.#named.positions(this.#topic, [], { timeoutMilliseconds: 30_000 });
    const request = {
      topic: this.#topic,
      producerName,
      ...identity,
      groups: [],
      instance: '',
      previousEpoch: 0,
    };
    await this.#cluster.retrying('OpenWriter', {}, async ({ connection, timeoutMilliseconds }) => {
      const [error] = (await connection.call('OpenWriter', request, timeoutMilliseconds)).partitionErrors;
      if (error !== undefined) throw new RefusalError(error.code as ErrorCode, error.message);
    });
  }

  /** Reads the ids of the last five minutes from the topic. */
  async #restore(): Promise<void> {
    const cluster = this.#cluster;
    const topic = this.#topic;
    const { partitions } = await cluster.admin.topics.get(topic);
    const restoreOne = async (partition: number): Promise<void> => {
      const request = { topic, partition, timeMs: Date.now() - WINDOW_MILLISECONDS };
      const { offset: from } = await cluster.retrying(
        'FindOffset',
        {},
        ({ connection, timeoutMilliseconds }) => connection.call('FindOffset', request, timeoutMilliseconds),
      );
      for await (const message of cluster.reader().read({ topic, partition, from, untilEnd: true })) {
        const { group, offset, sequence, timestamp } = message;
        const id = headerText(message, DEDUPLICATION_HEADER);
        if (id === undefined) continue;
        this.#window.restore(this.#key(group, id), { partition, offset, sequence }, Date.now() - timestamp);
      }
    };
    await Promise.all(partitions.map(({ partition }) => restoreOne(partition)));
  }

  /** An id has no spaces. */
  #key(group: string, id: string): string {
    return this.perGroup ? `${id} ${group}` : id;
  }
}

/** The producer would refuse the message too, but with it the later ones of its group. */
function requireSize(message: OutgoingMessage['message']): void {
  const { messageBytesMax } = DEFAULT_PRODUCER_CONFIG;
  const bytes = messageSize(message, encodeGroupField(message.group).length);
  if (bytes <= messageBytesMax) return;
  throw new SeriatimError(
    'MESSAGE_TOO_LARGE',
    `${bytes} bytes with its group and ids (limit ${messageBytesMax})`,
  );
}
