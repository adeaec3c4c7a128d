import {
  type Cluster,
  DEFAULT_PRODUCER_CONFIG,
  type OrderedProducer,
  type RetryEvent,
  SeriatimError,
  type StoredMessage,
} from '@seriatim/client';
import { guardSends } from '@seriatim/client/internal';
import { type ErrorCode, encodeGroupField, messageSize, RefusalError } from '@seriatim/protocol';
import { DeduplicationWindow, type Place, WINDOW_MILLISECONDS } from './deduplication-window.ts';
import { DEDUPLICATION_HEADER, headerText, type OutgoingMessage, TRACE_HEADER } from './message-format.ts';
import { movedFrom, QUEUE_HEADER } from './moved-message.ts';
import type { QueueDefinition } from './queue-catalog.ts';
import { findOffset } from './receipt-log.ts';
import { hasCode, SqsError } from './sqs-error.ts';

/**
 * The producer keeps trying long after a request has given up. The client's retry then joins the
 * first attempt, and a partition without a leader does not disturb the other ones.
 */
const PRODUCER_CONFIG = { timeout: 3_600_000 } as const;
/** A fenced endpoint waits at most this long before it takes the queue back. */
const TURN_MILLISECONDS_MAX = 2_000;
/** These refusals last until somebody acts, so a request that gives up must name them. */
const NO_SPACE_CODES: readonly string[] = ['BACKLOG_FULL', 'DISK_FULL'];
/** A group that the sender has forgotten costs one more refused attempt. */
export const REFUSING_GROUPS_MAX = 10_000;

/**
 * Stores the messages of one queue, each deduplication id once. It is a named producer, so it is
 * the only writer of such ids until another sender opens. Then it is spent.
 */
export class Sender {
  /** Unless it is active, the window may miss a stored message, and a new sender must go on. */
  phase: 'active' | 'fenced' | 'closed' = 'active';
  /** Resolves when the sender can send, or was replaced. If it rejects, the sender is closed. */
  readonly opened: Promise<void>;
  readonly #definition: QueueDefinition;
  readonly #cluster: Cluster;
  readonly #generation: number;
  readonly #topic: string;
  readonly #window: DeduplicationWindow;
  readonly #named: OrderedProducer;
  /** For groups that have forgotten the named producer, and so refuse it for ever. */
  readonly #unnamed: OrderedProducer;
  /** The one that was used longest ago is first. */
  readonly #refusingGroups = new Set<string>();
  /** The refusal of each group whose oldest send waits for space. */
  readonly #withoutSpace = new Map<string, RetryEvent>();
  #openingMilliseconds = 0;
  #activeAt = 0;

  /** If `previous` was fenced, this sender keeps its window and reads only the newer messages. */
  constructor(cluster: Cluster, definition: QueueDefinition, idsMax: number, previous?: Sender) {
    const producerName = `sqs:${definition.name}`;
    const resumes = previous?.phase === 'fenced' && previous.follows(definition);
    this.#cluster = cluster;
    this.#generation = cluster.identity.generation;
    this.#topic = definition.name;
    this.#definition = definition;
    this.#window = resumes ? previous.#window : new DeduplicationWindow(() => cluster.clock.now(), idsMax);
    this.#named = cluster.producer({ producerName, ...PRODUCER_CONFIG });
    this.#unnamed = cluster.producer(PRODUCER_CONFIG);
    for (const { events } of [this.#named, this.#unnamed]) {
      // A producer goes on in a new cluster by itself, where the window and the guard are wrong.
      events.on('identity', () => {
        if (!this.follows(definition)) this.close();
      });
      events.on('retry', (event) => {
        if (NO_SPACE_CODES.includes(event.code)) this.#withoutSpace.set(event.group, event);
        else this.#withoutSpace.delete(event.group);
      });
    }
    this.opened = this.#open(producerName, resumes ? previous.#pause() : 0);
  }

  /** False if a purge, a change of scope or a new cluster has made the window wrong. */
  follows({ purgedAt, scopeChangedAt }: QueueDefinition): boolean {
    if (this.#cluster.identity.generation !== this.#generation) return false;
    return purgedAt === this.#definition.purgedAt && scopeChangedAt === this.#definition.scopeChangedAt;
  }

  knows({ message, deduplicationId }: OutgoingMessage): boolean {
    return this.#window.has(this.#key(message.group, deduplicationId));
  }

  /** The refusal for which one of these messages waits, if the cluster has no space for it. */
  refusalOf(messages: readonly OutgoingMessage[]): RetryEvent | undefined {
    return messages.map(({ message }) => this.#withoutSpace.get(message.group)).find(Boolean);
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

  #sendOne(outgoing: OutgoingMessage): Promise<Place> {
    const { group } = outgoing.message;
    return this.#window.once(this.#key(group, outgoing.deduplicationId), async () => {
      const message = storedForm(outgoing, this.#definition.topicId);
      const producer = this.#refusingGroups.has(group) ? this.#unnamed : this.#named;
      if (producer === this.#unnamed) this.#noteRefusing(group);
      const receipt = await producer.send(this.#topic, message).catch((error: unknown) => {
        this.#withoutSpace.delete(group);
        if (!(error instanceof SeriatimError)) throw error;
        if (error.outcome === 'unknown' || error.code === 'PRODUCER_FENCED') this.close(error);
        if (error.code === 'WRITER_UNKNOWN') this.#noteRefusing(group);
        // In SQS, a refused message does not stop later ones.
        producer.resumeGroup(this.#topic, group);
        throw error;
      });
      this.#withoutSpace.delete(group);
      this.#activeAt = this.#cluster.clock.now();
      const { partition, offset, routeEpoch } = receipt;
      if (routeEpoch !== undefined) return { partition, offset, routeEpoch };
      // The window now forgets a stored message. The next sender finds it.
      this.close();
      throw new SeriatimError('CLOSED', 'the receipt has no route epoch', { outcome: 'unknown' });
    });
  }

  #noteRefusing(group: string): void {
    const groups = this.#refusingGroups;
    groups.delete(group);
    groups.add(group);
    if (groups.size > REFUSING_GROUPS_MAX) groups.delete(groups.values().next().value as string);
  }

  /** Fails all messages that are on their way. They may be stored. */
  close(cause?: unknown): void {
    if (this.phase === 'active') this.phase = hasCode(cause, 'PRODUCER_FENCED') ? 'fenced' : 'closed';
    this.#named.abort();
    this.#unnamed.abort();
  }

  async #open(producerName: string, pause: number): Promise<void> {
    if (pause > 0) await this.#cluster.sleep(pause);
    const began = this.#cluster.clock.now();
    try {
      await this.#fence(producerName);
      await this.#restore();
    } catch (error) {
      if (this.phase !== 'active') return;
      this.close(error);
      if (!hasCode(error, 'PRODUCER_FENCED')) throw error;
    }
    this.#activeAt = this.#cluster.clock.now();
    this.#openingMilliseconds = this.#activeAt - began;
  }

  /** Gives the other endpoint time to open and send, so that the two do not only fence. */
  #pause(): number {
    const { clock } = this.#cluster;
    const turn = Math.min(TURN_MILLISECONDS_MAX, 2 * this.#openingMilliseconds) * (0.5 + clock.random() / 2);
    return this.#activeAt + turn - clock.now();
  }

  /**
   * Makes every partition refuse earlier senders. The producer alone would go on without a
   * partition that does not answer, and a late message could arrive there after it was read.
   */
  async #fence(producerName: string): Promise<void> {
    let identity = { producerId: 0, epoch: 0 };
    this.#named.events.once('identity', (opened) => {
      identity = opened;
      for (const producer of [this.#named, this.#unnamed]) guardSends(producer, opened);
    });
    await this.#named.positions(this.#topic, [], { timeout: 30_000 });
    const writer = { topic: this.#topic, producerName, ...identity };
    const request = { ...writer, groups: [], instance: '', previousEpoch: 0 };
    await this.#cluster.retrying('OpenWriter', {}, async ({ connection, timeoutMilliseconds }) => {
      const [error] = (await connection.call('OpenWriter', request, timeoutMilliseconds)).partitionErrors;
      if (error !== undefined) throw new RefusalError(error.code as ErrorCode, error.message);
    });
  }

  /** Reads the ids of the last five minutes that the window has not read yet. */
  async #restore(): Promise<void> {
    const cluster = this.#cluster;
    const topic = this.#topic;
    const { purgedAt, scopeChangedAt } = this.#definition;
    const { restoredTo } = this.#window;
    const { partitions } = await cluster.admin.topics.get(topic);
    const restoreOne = async (partition: number): Promise<void> => {
      const from = await findOffset(cluster, { topic, partition, timeMs: Date.now() - WINDOW_MILLISECONDS });
      for await (const message of this.#read(partition, Math.max(from, restoredTo[partition] ?? 0))) {
        const { group, offset, routeEpoch, timestamp } = message;
        const id = headerText(message, DEDUPLICATION_HEADER);
        restoredTo[partition] = offset + 1;
        if (id === undefined || timestamp <= purgedAt || movedFrom(message) !== undefined) continue;
        const key = timestamp <= scopeChangedAt ? id : this.#key(group, id);
        this.#window.restore(key, { partition, offset, routeEpoch }, Date.now() - timestamp);
      }
    };
    await Promise.all(partitions.map(({ partition }) => restoreOne(partition)));
  }

  #read(partition: number, from: number): AsyncIterable<StoredMessage> {
    return this.#cluster.reader().read({ topic: this.#topic, partition, from, untilEnd: true });
  }

  /** An id has no spaces. One from before a change of scope still counts for all groups. */
  #key(group: string, id: string): string {
    const perGroup = this.#definition.attributes.DeduplicationScope === 'messageGroup';
    return perGroup && !this.#window.has(id) ? `${id} ${group}` : id;
  }
}

/**
 * The message with the headers that fit the size limit. The client has not asked for the request's
 * trace header or for the queue's id, so these never cause a refusal.
 */
function storedForm(
  { message, hasRequestTrace }: OutgoingMessage,
  topicId: number,
): OutgoingMessage['message'] {
  const { messageBytesMax } = DEFAULT_PRODUCER_CONFIG;
  const origin = { name: QUEUE_HEADER, value: String(topicId) };
  const given = message.headers ?? [];
  const needed = hasRequestTrace ? given.filter(({ name }) => name !== TRACE_HEADER) : given;
  let bytes = 0;
  for (const headers of [[...given, origin], [...needed, origin], needed]) {
    const form = { ...message, headers };
    bytes = messageSize(form, encodeGroupField(message.group).length);
    if (bytes <= messageBytesMax) return form;
  }
  // The producer would refuse the message too, but with it the later ones of its group.
  const reason = `${bytes} bytes with its group and ids (limit ${messageBytesMax})`;
  throw new SeriatimError('MESSAGE_TOO_LARGE', reason);
}
