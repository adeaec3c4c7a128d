/** What applications and operators do before an upgrade, and how they go on after it. */
import {
  type Cluster,
  type ConsumedMessage,
  OrderedProducer,
  PartitionProducer,
  Reader,
  type StoredMessage,
} from '@seriatim/client';
import { until } from '../../../scripts/lib/node-process.mjs';
import { watchRepeats } from '../../support/repeats.ts';

/** The state of one topic is in images. That of the other one is only in the logs. */
export const TOPICS: readonly string[] = ['imaged', 'logged'];
/** In an upgrade that was never finished, the later release has added this topic. */
export const UNFINISHED = 'unfinished';
/** From this feature level on, the data has moves, changed settings, identities and a backup. */
export const LEVEL_WITH_EXTRAS = 7;
/** From this feature level on, the data has states, timers, unsent emits and sleeping groups. */
export const LEVEL_WITH_STEPS = 8;
/** From this feature level on, the data has ids, replies, sleeping states and a deleted group. */
export const LEVEL_WITH_IDS = 9;
/** From this feature level on, the data has retrying groups, shared timers and a backup history. */
export const LEVEL_WITH_RETRY_FOR = 10;

const FAILING = ['parked', 'replaced', 'skipped', 'discarded'];
/** Each group is named after what happens to it in the subscription `billing`. */
export const GROUPS: readonly string[] = ['healthy', 'paused', 'rewound', ...FAILING];
/** The data gets old, and no message may go. */
export const THOUSAND_YEARS: number = 1_000 * 365 * 86_400_000;
const ACTOR = { who: 'ann', why: 'ticket 7' };

/** Creates a topic and uses it. */
export async function fill(cluster: Cluster, topic: string): Promise<void> {
  const { admin } = cluster;
  const deadLetterTopic = `${topic}-dead`;
  await admin.topics.create({ name: topic, partitions: 2, replicas: 3, retention: `${THOUSAND_YEARS}ms` });
  await admin.topics.create({ name: deadLetterTopic, partitions: 1, replicas: 3, retentionBytes: 2 ** 30 });
  for (const producerName of [null, topic, topic, null]) await send(cluster, topic, producerName, GROUPS);
  await new PartitionProducer({ cluster }).send(topic, 1, [{ value: 'without' }, { value: 'a group' }]);

  const times = { lease: 70_000, backoff: 11, backoffMax: 22_222 };
  await admin.subscriptions.create({
    topic,
    name: 'billing',
    maxDeliveries: 3,
    retainUnread: true,
    ...times,
  });
  await admin.subscriptions.create({ topic, name: 'letters', poisonPolicy: 'skip', deadLetterTopic });
  await admin.subscriptions.create({ topic, name: 'retries' });
  await admin.subscriptions.create({ topic, name: 'reset', start: 'latest' });
  await admin.subscriptions.create({ topic, name: 'deleted' });
  await admin.subscriptions.delete(topic, 'deleted');
  await admin.subscriptions.reset(topic, 'reset', { offset: 3 }, ACTOR);
  await admin.subscriptions.pause(topic, 'reset', ACTOR);
  await admin.subscriptions.pause(topic, 'billing', { group: 'paused', ...ACTOR });

  const fail = (message: ConsumedMessage): void => {
    if (message.sequence === 2 && FAILING.includes(message.group)) message.reject('no such account');
  };
  const delay = (message: ConsumedMessage): void => {
    if (message.group === 'healthy') message.nack({ delay: 3_600_000, reason: 'later' });
  };
  await consume(cluster, topic, 'billing', fail, 4 + 3 * FAILING.length);
  await consume(cluster, topic, 'letters', fail);
  await consume(cluster, topic, 'retries', delay, 4);
  await admin.groups.resolve(topic, 'billing', 'replaced', { type: 'replace', value: 'fixed' }, ACTOR);
  await admin.groups.resolve(topic, 'billing', 'skipped', { type: 'skip' }, ACTOR);
  await admin.groups.resolve(topic, 'billing', 'discarded', { type: 'discard' }, ACTOR);
  await admin.groups.rewind(topic, 'billing', 'rewound', 3, ACTOR);
}

/** Uses what came with {@link LEVEL_WITH_EXTRAS}. */
export async function addExtras(cluster: Cluster, topic: string): Promise<void> {
  const { admin } = cluster;
  await admin.topics.alter(topic, { partitions: 3, groupsMax: 5_000, groupTtl: `${THOUSAND_YEARS}ms` });
  await admin.routes.move(topic, ['healthy', 'parked'], 2);
  await admin.routes.pin(topic, 'healthy', 2);
  await send(cluster, topic, topic, ['healthy', 'parked']);
  await cluster.admin.subscriptions.alter(topic, 'billing', { maxDeliveries: 4 }, ACTOR);
}

/** Produces, releases all groups and consumes the rest. Returns what the applications saw. */
export async function goOnWith(cluster: Cluster, topic: string): Promise<Record<string, string>> {
  const { admin } = cluster;
  const seen: Record<string, string> = {};
  const producer = new OrderedProducer({ cluster, producerName: topic });
  for (const position of await producer.positions(topic, GROUPS)) {
    const { group, partition, lastProducerSequence: own, lastGroupSequence: last } = position;
    seen[`${topic} position ${group}`] = `partition ${partition}, ${own} of ${last}`;
  }
  await producer.close();
  seen[`${topic} named receipts`] = await send(cluster, topic, topic, ['healthy', 'parked', 'new']);
  seen[`${topic} other receipts`] = await send(cluster, topic, null, ['healthy', 'parked']);

  await admin.groups.resolve(topic, 'billing', 'parked', { type: 'retry' });
  await admin.subscriptions.resume(topic, 'billing', { group: 'paused' });
  await admin.subscriptions.resume(topic, 'reset');
  for (const name of ['billing', 'letters', 'reset']) {
    const handled = await consume(cluster, topic, name, (message) => {
      if (name === 'letters' && message.group === 'parked') message.reject('still no account');
    });
    for (const { group, sequence, attempt, value } of handled) {
      const about = `${topic}/${name} got ${group || 'ungrouped'}`;
      seen[about] = `${seen[about] ?? ''}(${sequence} ${attempt} ${value.subarray(0, 9)})`;
    }
  }
  const letters = await messagesOf(cluster, `${topic}-dead`);
  seen[`${topic} dead letters`] = letters.map(({ group, sequence }) => `${group} ${sequence}`).join(', ');
  return seen;
}

/** All messages of a topic, by partition and offset. */
export async function messagesOf(cluster: Cluster, topic: string): Promise<StoredMessage[]> {
  const messages: StoredMessage[] = [];
  for await (const one of new Reader({ cluster }).read({ topic, untilEnd: true })) messages.push(one);
  return messages.sort((a, b) => a.partition - b.partition || a.offset - b.offset);
}

/** Sends a message to each group, and returns the receipts. */
async function send(cluster: Cluster, topic: string, producerName: string | null, groups: readonly string[]) {
  const producer = new OrderedProducer({ cluster, producerName });
  const receipts: string[] = [];
  for (const group of groups) {
    const message = {
      group,
      key: 'key',
      value: group,
      headers: [{ name: 'from', value: `${producerName}` }],
    };
    const { partition, offset, sequence, duplicate } = await producer.send(topic, message);
    receipts.push(`${partition}/${offset} ${group} ${sequence}${duplicate ? ' duplicate' : ''}`);
  }
  await producer.close();
  return receipts.join(', ');
}

/** Consumes until `left` messages are unsettled. Returns those that the handler got. */
export async function consume(
  cluster: Cluster,
  topic: string,
  subscription: string,
  handler: (message: ConsumedMessage) => void,
  left = 0,
): Promise<ConsumedMessage[]> {
  const handled: ConsumedMessage[] = [];
  const consumer = cluster.consumer({ topic, subscription });
  const isRepeat = watchRepeats(consumer);
  const running = consumer.run(async (message) => {
    if (!isRepeat(message)) handled.push(message);
    handler(message);
  });
  try {
    await until(`${topic}/${subscription} reaching ${left} unsettled messages`, 60_000, async () => {
      const { partitions } = await cluster.admin.subscriptions.get(topic, subscription);
      const unsettled = partitions.reduce((sum, partition) => sum + partition.unsettled, 0);
      return unsettled === left && partitions.every(({ code }) => code === '');
    });
  } finally {
    await consumer.close();
    await running;
  }
  return handled;
}
