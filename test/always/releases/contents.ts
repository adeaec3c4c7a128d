/**
 * What a cluster's answers say about its data. The nodes of a release and today's nodes must give
 * the same ones. So this names its fields, and uses no call that the recorded release lacks.
 */
import { createHash } from 'node:crypto';
import type { Cluster } from '@seriatim/client';
import { until } from '../../../scripts/lib/node-process.mjs';
import { ledgerContents } from './ledger-scenario.ts';
import {
  GROUPS,
  LEVEL_WITH_EXTRAS,
  LEVEL_WITH_IDS,
  LEVEL_WITH_RETRY_FOR,
  LEVEL_WITH_STEPS,
  messagesOf,
} from './scenario.ts';
import { sleepContents } from './sleep-scenario.ts';
import { walletContents } from './wallet-scenario.ts';
import { webhookContents } from './webhook-scenario.ts';

/** One line of text for each subject. */
export type Contents = Record<string, string>;

/** The scenarios of this feature level have run once for each of these topics. */
export interface Scope {
  readonly level: number;
  readonly topics: readonly string[];
  /** The emits that were stuck in the recording now get through. */
  readonly emitsArrive?: boolean;
}

/** The contents of a cluster with recorded data. */
export async function contentsOf(
  cluster: Cluster,
  { emitsArrive = false, level, topics }: Scope,
): Promise<Contents> {
  const { admin } = cluster;
  const contents: Contents = {};
  if (level >= LEVEL_WITH_STEPS) {
    // This comes first, so that the checksums below show an emit that a new leader stored twice.
    for (const topic of topics)
      Object.assign(
        contents,
        await ledgerContents(cluster, topic, emitsArrive),
        await sleepContents(cluster, topic),
      );
  }
  if (level >= LEVEL_WITH_IDS) {
    for (const topic of topics) Object.assign(contents, await walletContents(cluster, topic));
  }
  if (level >= LEVEL_WITH_RETRY_FOR) {
    for (const topic of topics) Object.assign(contents, await webhookContents(cluster, topic));
  }
  for (const topic of await admin.topics.list()) {
    const { name } = topic;
    const partitions = await whenAllAnswer(
      () => admin.topics.get(name),
      ({ leader, silent }) => leader !== 0 && !silent,
    );
    contents[name] = line(topic, 'id', 'partitions', 'retentionMs', 'retentionBytes');
    contents[`${name} partitions`] = lines(partitions, 'lowWatermark', 'highWatermark', 'groups');
    const messages = await messagesOf(cluster, name);
    const stored = lines(messages, 'partition', 'offset', 'group', 'sequence', 'routeEpoch', 'timestamp');
    const sent = lines(messages, 'key', 'value', 'headers', 'producerTimestamp');
    contents[`${name} messages`] = `${messages.length}, ${checksum(stored + sent)}`;
    const routes = await all(admin.routes.list({ topic: name }));
    const sorted = routes.map((route) => line(route, 'group', 'partition', 'epoch', 'pinned')).sort();
    contents[`${name} routes`] = `${routes.length}, ${checksum(sorted.join())}`;
    if (level < LEVEL_WITH_EXTRAS) continue;
    contents[`${name} settings`] = line(topic, 'groupsMax', 'groupTtlMs', 'cleanupIntervalMs');
  }
  if (level >= LEVEL_WITH_EXTRAS) {
    const identities = await cluster.admin.identities.list();
    contents['identities'] = lines(identities, 'name', 'grants', 'certificate', 'createdMs');
  }
  return { ...contents, ...(await subscriptionContents(admin, topics)) };
}

async function subscriptionContents(admin: Cluster['admin'], topics: readonly string[]): Promise<Contents> {
  const contents: Contents = {};
  for (const subscription of await admin.subscriptions.list()) {
    const { topic, name } = subscription;
    const about = `${topic}/${name}`;
    const partitions = await whenAllAnswer(
      () => admin.subscriptions.get(topic, name),
      ({ code }) => code === '',
    );
    contents[about] = line(subscription, 'id', 'generation', 'start', 'paused', 'ready', 'retainUnread');
    contents[`${about} policy`] = line(subscription, 'maxDeliveries', 'poisonPolicy', 'deadLetterTopic');
    const times = ['leaseMilliseconds', 'backoffMilliseconds', 'backoffMaxMilliseconds'] as const;
    contents[`${about} times`] = line(subscription, ...times);
    contents[`${about} progress`] = lines(partitions, 'unsettled', 'groupsParked', 'lost');
    // Other topics have other groups, and an explanation would wake those that sleep.
    if (!topics.includes(topic)) continue;
    const groups = await Promise.all(GROUPS.map((group) => admin.groups.get(topic, name, group)));
    contents[`${about} settled`] = groups.map(({ settledSequence }) => settledSequence).join(' ');
    contents[`${about} failures`] = groups.map(({ failures }) => failures).join(' ');
    const paused = groups.filter(({ state }) => state === 'paused');
    contents[`${about} paused`] = paused.map(({ group }) => group).join(' ');
    for (const parked of await all(admin.groups.listParked(topic, name))) {
      const fields = ['headSequence', 'headOffset', 'failures', 'reason', 'sinceMs'] as const;
      contents[`${about} parked ${parked.group}`] = line(parked, ...fields);
    }
    const actions = (await admin.subscriptions.listActions(topic, name))
      .map((action) => line(action, 'timeMs', 'action', 'group', 'sequence', 'who', 'why'))
      .sort();
    contents[`${about} actions`] = `${actions.length}, ${checksum(actions.join())}`;
  }
  return contents;
}

/** While its leader changes, a partition gives no figures. */
async function whenAllAnswer<T>(
  describe: () => Promise<{ readonly partitions: readonly T[] }>,
  hasAnswered: (partition: T) => boolean,
): Promise<readonly T[]> {
  let partitions: readonly T[] = [];
  await until('an answer of each partition', 60_000, async () => {
    ({ partitions } = await describe());
    return partitions.every(hasAnswered);
  });
  return partitions;
}

const line = <T>(from: T, ...names: (keyof T & string)[]): string =>
  names.map((name) => `${name}=${JSON.stringify(from[name]).replaceAll('"', '')}`).join(' ');

const lines = <T>(rows: readonly T[], ...names: (keyof T & string)[]): string =>
  rows.map((row) => line(row, ...names)).join('; ');

const checksum = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}
