/** The sleeping groups of a release, and how they wake. */
import type { Cluster } from '@seriatim/client';
import { until } from '../../../scripts/lib/node-process.mjs';
import type { Contents } from './contents.ts';
import { consume, THOUSAND_YEARS } from './scenario.ts';

/** Each group gets as many messages as its name says, before it first sleeps. */
const SLEEPERS = { one: 1, two: 2, three: 3 };
const GROUPS = Object.keys(SLEEPERS);
const SUBSCRIPTION = 'audit';

const topicOf = (prefix: string): string => `${prefix}-sleepers`;

/** Creates a topic whose groups all sleep. One of them has woken in between. */
export async function fillSleepers(cluster: Cluster, prefix: string): Promise<void> {
  const topic = topicOf(prefix);
  const { subscriptions, topics } = cluster.admin;
  await topics.create({ name: topic, partitions: 2, replicas: 3, groupTtl: '1s', cleanupInterval: '1s' });
  await subscriptions.create({ topic, name: SUBSCRIPTION });
  const producer = cluster.producer({ producerName: topic });
  const sendAndSleep = async (groups: readonly string[]): Promise<void> => {
    for (const group of groups) await producer.send(topic, { group, value: 'before' });
    await consume(cluster, topic, SUBSCRIPTION, () => {});
    await until(`the sleep of ${topic}`, 60_000, async () => {
      return (await sleepersOf(cluster, topic)).length === GROUPS.length;
    });
  };
  await sendAndSleep(Object.entries(SLEEPERS).flatMap(([group, count]) => Array(count).fill(group)));
  await sendAndSleep(['three']);
  await producer.close();
  // From now on, no date makes a group sleep.
  await topics.alter(topic, { groupTtl: `${THOUSAND_YEARS}ms` });
}

/** The groups that sleep. This wakes none. */
export async function sleepContents(cluster: Cluster, prefix: string): Promise<Contents> {
  return { [`${prefix} sleeping groups`]: (await sleepersOf(cluster, topicOf(prefix))).join(' ') };
}

/** Wakes all groups but the first one with a message. */
export async function goOnWithSleepers(cluster: Cluster, prefix: string): Promise<Contents> {
  const topic = topicOf(prefix);
  const woken = GROUPS.slice(1);
  // A clean-up may take the new route of a group that is just waking. The group then shows as
  // asleep until its next message.
  await cluster.admin.topics.alter(topic, { cleanupInterval: '1d' });
  const producer = cluster.producer({ producerName: topic });
  const positions = await producer.positions(topic, woken);
  const receipts: string[] = [];
  for (const group of woken) {
    const { sequence } = await producer.send(topic, { group, value: 'after' });
    receipts.push(`${group} ${sequence}`);
  }
  await producer.close();
  const handled = await consume(cluster, topic, SUBSCRIPTION, () => {});
  // The node that answers may get the new routes late.
  await until('the routes of the woken groups', 60_000, async () =>
    (await sleepersOf(cluster, topic)).every((group) => !woken.includes(group)),
  );
  const deliveries = handled
    .filter(({ group }) => group !== '')
    .map(({ group, sequence }) => `${group} ${sequence}`);
  return {
    [`${prefix} positions of sleepers`]: positions
      .map(({ group, lastProducerSequence }) => `${group} ${lastProducerSequence}`)
      .join(', '),
    [`${prefix} receipts of sleepers`]: receipts.join(', '),
    [`${prefix} deliveries of sleepers`]: deliveries.sort().join(', '),
    ...(await sleepContents(cluster, prefix)),
  };
}

/** The names of a topic's sleeping groups, sorted. */
export async function sleepersOf(cluster: Cluster, topic: string): Promise<string[]> {
  const groups: string[] = [];
  for await (const { group, asleep } of cluster.admin.routes.list({ topic })) if (asleep) groups.push(group);
  return groups.sort();
}
