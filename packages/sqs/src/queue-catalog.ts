import { type Cluster, type ClusterAdmin, type GroupSendOptions, SeriatimError } from '@seriatim/client';
import {
  type AttributeName,
  DEFAULT_ATTRIBUTES,
  type QueueAttributes,
  subscriptionChanges,
} from './queue-attributes.ts';
import { SqsError } from './sqs-error.ts';

/** A topic is a queue if it has such a name, and this subscription. */
export const QUEUE_NAME: RegExp = /^[\w-]{1,75}\.fifo$/;
export const SUBSCRIPTION = 'sqs';
/**
 * Each message of this topic changes attributes of a queue. Its group is the id of the queue's
 * topic, which is never used twice. So a new queue inherits nothing from a deleted one.
 */
const ATTRIBUTES_TOPIC = 'sqs-attributes';
const ACTOR = { who: 'SQS endpoint' };

/** What the cluster stores about a queue. */
export interface QueueDefinition {
  readonly name: string;
  readonly topicId: number;
  readonly attributes: QueueAttributes;
  /** Times of the first and the last change of attributes; seconds since 1970, or 0. */
  readonly createdSeconds: number;
  readonly modifiedSeconds: number;
  /** The last purge, and the last change of `DeduplicationScope`; ms since 1970, or 0. */
  readonly purgedAt: number;
  readonly scopeChangedAt: number;
}

/** Creates, finds and changes queues in the cluster. It keeps no state of its own. */
export class QueueCatalog {
  readonly #cluster: Cluster;
  readonly #topics: ClusterAdmin['topics'];
  readonly #subscriptions: ClusterAdmin['subscriptions'];

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#topics = cluster.admin.topics;
    this.#subscriptions = cluster.admin.subscriptions;
  }

  /** The names of all queues, sorted. */
  async list(): Promise<string[]> {
    const all = await this.#subscriptions.list();
    const queues = all.filter(
      ({ topic, name, steps }) => name === SUBSCRIPTION && !steps && QUEUE_NAME.test(topic),
    );
    return queues.map(({ topic }) => topic).sort();
  }

  /** Throws `QueueDoesNotExist`. */
  async get(name: string): Promise<QueueDefinition> {
    const subscriptions = QUEUE_NAME.test(name) ? await this.#subscriptionsOf(name) : [];
    const isQueue = subscriptions.includes(SUBSCRIPTION);
    const topic = isQueue ? (await this.#topics.get(name)).topic : null;
    if (topic === null) throw new SqsError('QueueDoesNotExist', `there is no queue ${name.slice(0, 100)}`);
    return this.#read(name, topic.id);
  }

  async #read(name: string, topicId: number): Promise<QueueDefinition> {
    const attributes = { ...DEFAULT_ATTRIBUTES };
    const times: number[] = [];
    const read = { topic: ATTRIBUTES_TOPIC, partition: 0, group: String(topicId), untilEnd: true };
    try {
      for await (const { value, timestamp } of this.#cluster.reader().read(read)) {
        Object.assign(attributes, JSON.parse(value.toString()));
        times.push(Math.floor(timestamp / 1000));
      }
    } catch (error) {
      if (!isMissing(error)) throw error;
    }
    const [createdSeconds = 0, modifiedSeconds = 0] = [times[0], times.at(-1)];
    return { name, topicId, attributes, createdSeconds, modifiedSeconds, purgedAt: 0, scopeChangedAt: 0 };
  }

  /**
   * Creates a queue, or finds one with these attributes. The subscription comes last, so a retry
   * finishes what a crash left undone. Throws `QueueNameExists`.
   */
  async create(name: string, given: Partial<QueueAttributes>): Promise<void> {
    const subscriptions = await this.#subscriptionsOf(name);
    if (subscriptions.includes(SUBSCRIPTION)) return requireSame(await this.get(name), given);
    const topic = await this.#topics.create({ name }, { onHint: () => {} });
    const { partitions } = await this.#topics.get(name);
    if (subscriptions.length > 0 || partitions.some(({ highWatermark }) => highWatermark > 0)) {
      // Another caller may have created the queue and sent to it meanwhile.
      if ((await this.list()).includes(name)) return requireSame(await this.get(name), given);
      const message = `topic ${name} is in use and is not a queue; to use it as one, create the subscription "${SUBSCRIPTION}"`;
      throw new SqsError('QueueNameExists', message);
    }
    // If several callers create the queue at once, the attributes of the first one count.
    await this.#store(topic.id, { ...DEFAULT_ATTRIBUTES, ...given }, { expectedSequence: 0 });
    const queue = await this.#read(name, topic.id);
    await this.#retain(name, queue.attributes);
    const subscription = { topic: name, name: SUBSCRIPTION, ...subscriptionChanges(queue.attributes) };
    await this.#subscriptions.create(subscription, { onHint: () => {} });
    requireSame(queue, given);
  }

  /** Changes some attributes, and the settings that follow from them. */
  async change({ name, topicId }: QueueDefinition, changes: Partial<QueueAttributes>): Promise<void> {
    const settings = subscriptionChanges(changes);
    if (Object.values(settings).some((value) => value !== undefined)) {
      await this.#subscriptions.alter(name, SUBSCRIPTION, settings, ACTOR);
    }
    await this.#retain(name, changes);
    await this.#store(topicId, changes);
  }

  /** The number of messages that are not deleted. */
  async count({ name }: QueueDefinition): Promise<number> {
    const { partitions } = await this.#subscriptions.get(name, SUBSCRIPTION, { topGroups: 0 });
    const silent = partitions.find(({ code }) => code !== '');
    if (silent === undefined) return partitions.reduce((sum, { unsettled }) => sum + unsettled, 0);
    throw new SqsError('ServiceUnavailable', `partition ${silent.partition} did not answer: ${silent.code}`);
  }

  /** Skips all stored messages. Other subscriptions of the topic keep them. */
  async purge({ name }: QueueDefinition): Promise<void> {
    await this.#subscriptions.reset(name, SUBSCRIPTION, 'latest', { ...ACTOR, why: 'PurgeQueue' });
  }

  async delete({ name }: QueueDefinition): Promise<void> {
    await this.#topics.delete(name);
  }

  async #retain(name: string, { MessageRetentionPeriod: seconds }: Partial<QueueAttributes>): Promise<void> {
    if (seconds !== undefined) await this.#topics.alter(name, { retentionMs: Number(seconds) * 1000 });
  }

  /** Stores nothing if `expectedSequence` is wrong. */
  async #store(
    topicId: number,
    changes: Partial<QueueAttributes>,
    options: GroupSendOptions = {},
  ): Promise<void> {
    await this.#topics.create({ name: ATTRIBUTES_TOPIC, partitions: 1 }, { onHint: () => {} });
    const producer = this.#cluster.producer();
    try {
      await producer.send(
        ATTRIBUTES_TOPIC,
        { group: String(topicId), value: JSON.stringify(changes) },
        options,
      );
    } catch (error) {
      if (!(error instanceof SeriatimError && error.code === 'SEQUENCE_CONFLICT')) throw error;
    } finally {
      producer.abort();
    }
  }

  async #subscriptionsOf(topic: string): Promise<string[]> {
    try {
      const all = await this.#subscriptions.list(topic);
      if (!all.some(({ name, steps }) => name === SUBSCRIPTION && steps)) return all.map(({ name }) => name);
      const message = `topic ${topic} can't be a queue, because its subscription "${SUBSCRIPTION}" has steps`;
      throw new SqsError('UnsupportedOperation', message);
    } catch (error) {
      if (isMissing(error)) return [];
      throw error;
    }
  }
}

function requireSame(queue: QueueDefinition, given: Partial<QueueAttributes>): void {
  for (const [name, value] of Object.entries(given)) {
    if (queue.attributes[name as AttributeName] === value) continue;
    throw new SqsError('QueueNameExists', `queue ${queue.name} exists with another value for ${name}`);
  }
}

function isMissing(error: unknown): boolean {
  return error instanceof SeriatimError && (error.code === 'UNKNOWN_TOPIC' || error.code === 'UNKNOWN_GROUP');
}
