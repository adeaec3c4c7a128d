import type { Cluster, ClusterAdmin, StoredMessage } from '@seriatim/client';
import { invalid } from './fields.ts';
import { headerText } from './message-format.ts';
import {
  type AttributeName,
  DEFAULT_ATTRIBUTES,
  type QueueAttributes,
  subscriptionChanges,
  UNPROTECTED,
} from './queue-attributes.ts';
import { allowedSources, redriveOf } from './queue-policies.ts';
import { hasCode, SqsError, type SqsErrorType } from './sqs-error.ts';

/** A topic is a queue if it has such a name, and this subscription. */
export const QUEUE_NAME: RegExp = /^[\w-]{1,75}\.fifo$/;
export const SUBSCRIPTION = 'sqs';
/**
 * Each message of this topic changes attributes of a queue. Its group is the id of the queue's
 * topic, which is never used twice. So a new queue inherits nothing from a deleted one.
 * A message whose group is the name of a queue records that the queue was deleted.
 */
const ATTRIBUTES_TOPIC = 'sqs-attributes';
const ACTOR = { who: 'SQS endpoint' };
/** Each field of a value is an attribute, so other facts are in a header. */
const FACTS_HEADER = 'facts';
/** For this long, a strict endpoint refuses another purge, and the name of a deleted queue. */
const BLOCKED_MILLISECONDS = 60_000;
const STORE_MILLISECONDS = 20_000;
const TAGS_MAX = 50;
/** The errors for a name that is not a queue. */
const NO_QUEUE: readonly SqsErrorType[] = ['QueueDoesNotExist', 'UnsupportedOperation'];

/** Keys and values. Null removes a tag. */
export type TagChanges = readonly (readonly [string, string | null])[];

interface Change {
  readonly attributes?: Partial<QueueAttributes>;
  readonly tags?: TagChanges;
  readonly purged?: true;
}

interface CatalogOptions {
  readonly redrive?: 'park' | 'move' | undefined;
  readonly strict?: boolean | undefined;
  readonly log?: ((line: string) => void) | undefined;
}

/** What the cluster stores about a queue. */
export interface QueueDefinition {
  readonly name: string;
  readonly topicId: number;
  readonly attributes: QueueAttributes;
  readonly tags: ReadonlyMap<string, string>;
  /** The sequence of the last stored change, or 0. */
  readonly version: number;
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
  readonly #options: CatalogOptions;

  constructor(cluster: Cluster, options: CatalogOptions = {}) {
    this.#options = options;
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
    const topic = (await this.#isQueue(name)) ? (await this.#topics.get(name)).topic : null;
    if (topic === null) throw new SqsError('QueueDoesNotExist', `there is no queue ${name.slice(0, 100)}`);
    const queue = await this.#read(name, topic.id);
    if (topic.retentionMs === 0) return queue;
    // An operator can change the retention, and a topic can become a queue.
    const MessageRetentionPeriod = String(Math.floor(topic.retentionMs / 1000));
    return { ...queue, attributes: { ...queue.attributes, MessageRetentionPeriod } };
  }

  async #isQueue(name: string): Promise<boolean> {
    if (!QUEUE_NAME.test(name)) return false;
    if ((await this.#subscriptionsOf(name)).includes(SUBSCRIPTION)) return true;
    // A node that is behind lists too little. For this call, it catches up before it says no.
    return this.#subscriptions.get(name, SUBSCRIPTION, { topGroups: 0 }).then(
      ({ subscription }) => (subscription.steps ? Promise.reject(hasSteps(name)) : true),
      (error: unknown) => (isMissing(error) ? false : Promise.reject(error)),
    );
  }

  async #read(name: string, topicId: number): Promise<QueueDefinition> {
    const attributes = { ...DEFAULT_ATTRIBUTES };
    const tags = new Map<string, string>();
    const last = { version: 0, createdSeconds: 0, modifiedSeconds: 0, purgedAt: 0, scopeChangedAt: 0 };
    for await (const message of this.#history(topicId)) {
      const changes: Partial<QueueAttributes> = JSON.parse(message.value.toString());
      const facts: Change = JSON.parse(headerText(message, FACTS_HEADER) ?? '{}');
      const scope = attributes.DeduplicationScope;
      Object.assign(attributes, changes, UNPROTECTED);
      applyTags(tags, facts.tags ?? []);
      // Only the record of the creation has all attributes, and it changes no earlier scope.
      const isCreation = last.version === 0 && changes.FifoQueue !== undefined;
      if (!isCreation && scope !== attributes.DeduplicationScope) last.scopeChangedAt = message.timestamp;
      if (facts.purged) last.purgedAt = message.timestamp;
      if (Object.keys(changes).length > 0) last.modifiedSeconds = Math.floor(message.timestamp / 1000);
      last.createdSeconds ||= last.modifiedSeconds;
      last.version = message.sequence;
    }
    attributes.RedrivePolicy = redriveOf(attributes.RedrivePolicy)?.text ?? attributes.RedrivePolicy;
    return { name, topicId, attributes, tags, ...last };
  }

  /** The stored changes of one group, or of all. The read sees every write that has finished. */
  async *#history(group?: number | string): AsyncGenerator<StoredMessage> {
    const read = { topic: ATTRIBUTES_TOPIC, partition: 0, untilEnd: true };
    try {
      yield* this.#cluster.reader().read(group === undefined ? read : { ...read, group: `${group}` });
    } catch (error) {
      if (!isMissing(error)) throw error;
    }
  }

  /** The names of the queues whose `RedrivePolicy` names this one, sorted. */
  async sources({ name: target }: QueueDefinition): Promise<string[]> {
    const ids = new Set<number>();
    for await (const { group, value } of this.#history()) {
      const { RedrivePolicy: policy }: Partial<QueueAttributes> = JSON.parse(value.toString());
      if (redriveOf(policy)?.target === target) ids.add(Number(group));
      else if (policy !== undefined) ids.delete(Number(group));
    }
    const topics = (await this.#topics.list()).filter(({ id }) => ids.has(id));
    return (await this.list()).filter((name) => topics.some((topic) => topic.name === name));
  }

  /**
   * Creates a queue, or finds one with these attributes. The subscription comes last, so a retry
   * finishes what a crash left undone. Throws `QueueNameExists`.
   */
  async create(name: string, given: Partial<QueueAttributes>, tags: TagChanges): Promise<void> {
    const subscriptions = await this.#subscriptionsOf(name);
    if (subscriptions.includes(SUBSCRIPTION)) return requireSame(await this.get(name), given);
    if (this.#options.strict) await this.#checkNew(name, given);
    requireTagRoom(new Map(), tags);
    await this.#check(name, DEFAULT_ATTRIBUTES, given);
    const topic = await this.#topics.create({ name });
    const { partitions } = await this.#topics.get(name);
    if (subscriptions.length > 0 || partitions.some(({ highWatermark }) => highWatermark > 0)) {
      // Another caller may have created the queue and sent to it meanwhile.
      if ((await this.list()).includes(name)) return requireSame(await this.get(name), given);
      const message = `topic ${name} is in use and is not a queue; to use it as one, create the subscription "${SUBSCRIPTION}"`;
      throw new SqsError('QueueNameExists', message);
    }
    // If several callers create the queue at once, the attributes of the first one count.
    await this.#store(topic.id, { attributes: { ...DEFAULT_ATTRIBUTES, ...given }, tags }, 0);
    const queue = await this.#read(name, topic.id);
    await this.#retain(name, queue.attributes);
    const subscription = { topic: name, name: SUBSCRIPTION, ...subscriptionChanges(queue.attributes) };
    await this.#subscriptions.create(subscription);
    await this.announce(name, queue.attributes);
    requireSame(queue, given);
  }

  /** What SQS demands of a new queue. */
  async #checkNew(name: string, given: Partial<QueueAttributes>): Promise<void> {
    if (given.FifoQueue === undefined) throw invalid('the attribute FifoQueue', '"true" for a new queue');
    for await (const { timestamp } of this.#history(name)) {
      if (isRecent(timestamp)) throw new SqsError('QueueDeletedRecently', `wait 60 s after deleting ${name}`);
    }
  }

  /** Changes some attributes, and the settings that follow from them. */
  async change(queue: QueueDefinition, changes: Partial<QueueAttributes>): Promise<void> {
    const { name, topicId, attributes } = queue;
    await this.#check(name, attributes, changes);
    // A subscription that stops waiting must not give up messages by the earlier retention.
    await this.#retain(name, changes);
    const settings = subscriptionChanges(changes);
    if (Object.values(settings).some((value) => value !== undefined)) {
      // After its dead-letter topic was deleted, a subscription accepts no change unless it parks.
      const movesTo = await this.#movesTo(name);
      const ends = await this.#endsMoving(queue, movesTo, changes.RedrivePolicy);
      const poisonPolicy = movesTo === '' || ends ? 'park' : undefined;
      await this.#subscriptions.alter(name, SUBSCRIPTION, { ...settings, poisonPolicy }, ACTOR);
    }
    await this.#store(topicId, { attributes: changes });
    await this.announce(name, changes);
  }

  async tag(queue: QueueDefinition, tags: TagChanges): Promise<void> {
    requireTagRoom(queue.tags, tags);
    await this.#store(queue.topicId, { tags });
  }

  /** Calls {@link link}, and logs what becomes of a message that fails too often. */
  async announce(name: string, attributes: Partial<QueueAttributes>): Promise<void> {
    const log = (text: string): void => this.#options.log?.(`queue ${name}: ${text}`);
    if (!attributes.RedrivePolicy) return;
    await this.link(name, attributes).catch((error: unknown) => log(`can't move messages: ${error}`));
    const movesTo = await this.#movesTo(name);
    if (movesTo !== '') log(`a message that fails too often moves to ${movesTo}`);
    else log('a message that fails too often parks its group, and does not move');
  }

  /**
   * Makes the subscription skip to the target of the `RedrivePolicy`. Throws, and changes nothing,
   * if that target can't take the messages. With `redrive: 'park'`, an earlier target stays.
   */
  async link(name: string, { RedrivePolicy: policy }: Partial<QueueAttributes>): Promise<void> {
    if (this.#options.redrive === 'park' || !policy) return;
    if (redriveOf(policy)?.target === (await this.#movesTo(name))) return;
    const target = await this.#targetOf(name, policy);
    if (target === undefined) throw missingTarget();
    // The target may be newer than the policy.
    requireAllowed(name, target);
    const settings = { poisonPolicy: 'skip', deadLetterTopic: target.name } as const;
    await this.#subscriptions.alter(name, SUBSCRIPTION, settings, ACTOR);
  }

  /** The dead-letter topic of a queue's subscription; empty if it has none. */
  async #movesTo(queue: string): Promise<string> {
    const all = await this.#subscriptions.list(queue);
    return all.find(({ name }) => name === SUBSCRIPTION)?.deadLetterTopic ?? '';
  }

  /** Checks the changes that depend on other attributes, or on other queues. */
  async #check(name: string, before: QueueAttributes, changes: Partial<QueueAttributes>): Promise<void> {
    const { strict } = this.#options;
    const { FifoThroughputLimit: limit, DeduplicationScope: scope } = { ...before, ...changes };
    const isChanged = limit !== before.FifoThroughputLimit || scope !== before.DeduplicationScope;
    if (strict && isChanged && limit === 'perMessageGroupId' && scope === 'queue') {
      throw new SqsError('InvalidAttributeValue', `${limit} needs the DeduplicationScope messageGroup`);
    }
    if (!changes.RedrivePolicy || changes.RedrivePolicy === before.RedrivePolicy) return;
    const target = await this.#targetOf(name, changes.RedrivePolicy);
    if (target !== undefined) requireAllowed(name, target);
    else if (strict) throw missingTarget();
  }

  /** The dead-letter queue that a `RedrivePolicy` names, if that is another queue that exists. */
  async #targetOf(source: string, policy: string): Promise<QueueDefinition | undefined> {
    const target = redriveOf(policy)?.target;
    if (target === undefined || target === source) return undefined;
    return this.get(target).catch((error: unknown) => {
      if (error instanceof SqsError && NO_QUEUE.includes(error.type)) return undefined;
      throw error;
    });
  }

  /** True if a new `RedrivePolicy` has no target that can take the place of the earlier one. */
  async #endsMoving(
    { name, attributes }: QueueDefinition,
    movesTo: string,
    policy?: string,
  ): Promise<boolean> {
    if (policy === undefined || movesTo !== redriveOf(attributes.RedrivePolicy)?.target) return false;
    return redriveOf(policy)?.target !== movesTo && (await this.#targetOf(name, policy)) === undefined;
  }

  /** Skips all stored messages. Other subscriptions of the topic keep them. */
  async purge({ name, topicId, purgedAt }: QueueDefinition): Promise<void> {
    if (this.#options.strict && isRecent(purgedAt)) {
      throw new SqsError('PurgeQueueInProgress', `wait 60 s after purging ${name}`);
    }
    await this.#subscriptions.reset(name, SUBSCRIPTION, 'latest', { ...ACTOR, why: 'PurgeQueue' });
    // After an error, the client would try again, and so purge newer messages.
    // Without the record, a strict endpoint allows a second purge, and the counts include the
    // messages in flight until their timeouts end.
    await this.#store(topicId, { purged: true }).catch((error: unknown) => {
      this.#options.log?.(`queue ${name}: purged, but its deduplication ids may still count: ${error}`);
    });
  }

  async delete({ name }: QueueDefinition): Promise<void> {
    // A cluster with full disks refuses the record, and deleting must still free space.
    await this.#store(name, {}).catch(() => {});
    await this.#topics.delete(name);
  }

  async #retain(name: string, { MessageRetentionPeriod: seconds }: Partial<QueueAttributes>): Promise<void> {
    if (seconds !== undefined) await this.#topics.alter(name, { retention: `${Number(seconds) * 1000}ms` });
  }

  /** Returns false, and stores nothing, if `expectedSequence` is wrong. */
  async #store(group: number | string, change: Change, expectedSequence?: number): Promise<boolean> {
    const { attributes = {}, ...facts } = change;
    const headers = [{ name: FACTS_HEADER, value: JSON.stringify(facts) }];
    const message = { group: String(group), value: JSON.stringify(attributes), headers };
    await this.#topics.create({ name: ATTRIBUTES_TOPIC, partitions: 1 });
    const producer = this.#cluster.producer({ timeout: STORE_MILLISECONDS });
    try {
      await producer.send(ATTRIBUTES_TOPIC, message, { expectedSequence });
      return true;
    } catch (error) {
      if (hasCode(error, 'SEQUENCE_CONFLICT')) return false;
      throw error;
    } finally {
      producer.abort();
    }
  }

  async #subscriptionsOf(topic: string): Promise<string[]> {
    try {
      const all = await this.#subscriptions.list(topic);
      if (!all.some(({ name, steps }) => name === SUBSCRIPTION && steps)) return all.map(({ name }) => name);
      throw hasSteps(topic);
    } catch (error) {
      if (isMissing(error)) return [];
      throw error;
    }
  }
}

const hasSteps = (topic: string): SqsError =>
  new SqsError('UnsupportedOperation', `${topic} is not a queue: subscription "${SUBSCRIPTION}" has steps`);

const missingTarget = (): SqsError =>
  invalid('the deadLetterTargetArn of RedrivePolicy', 'the ARN of another queue that exists');

function requireAllowed(source: string, target: QueueDefinition): void {
  const allowed = allowedSources(target.attributes.RedriveAllowPolicy);
  if (allowed === 'all' || allowed?.includes(source)) return;
  throw invalid(`queue ${source}`, `allowed by the RedriveAllowPolicy of ${target.name}`);
}

function requireSame(queue: QueueDefinition, given: Partial<QueueAttributes>): void {
  for (const [name, value] of Object.entries(given)) {
    if (queue.attributes[name as AttributeName] === value) continue;
    throw new SqsError('QueueNameExists', `queue ${queue.name} exists with another value for ${name}`);
  }
}

function applyTags(tags: Map<string, string>, changes: TagChanges): void {
  for (const [key, value] of changes) {
    if (value === null) tags.delete(key);
    else tags.set(key, value);
  }
}

function requireTagRoom(before: ReadonlyMap<string, string>, changes: TagChanges): void {
  const tags = new Map(before);
  applyTags(tags, changes);
  if (tags.size > Math.max(TAGS_MAX, before.size)) throw invalid('the number of tags', `at most ${TAGS_MAX}`);
}

const isRecent = (time: number): boolean => Math.abs(Date.now() - time) < BLOCKED_MILLISECONDS;

function isMissing(error: unknown): boolean {
  return hasCode(error, 'UNKNOWN_TOPIC', 'UNKNOWN_GROUP', 'UNKNOWN_SUBSCRIPTION');
}
