/** The ids, replies, sleeping states and deleted group of a release, and how they go on. */
import type {
  Cluster,
  ConsumedMessage,
  OrderedProducer,
  Receipt,
  SeriatimError,
  Step,
} from '@seriatim/client';
import { until } from '../../../scripts/lib/node-process.mjs';
import type { Contents } from './contents.ts';
import { messagesOf, THOUSAND_YEARS } from './scenario.ts';
import { sleepersOf } from './sleep-scenario.ts';

const SUBSCRIPTION = 'teller';
/** Each group is named after what happens to it. Its first message is `open`, with that id. */
const SLEEPING = ['asleep', 'timed'];
const ANSWERED = [...SLEEPING, 'awake', 'moved'];
const KEPT = [...ANSWERED, 'unhandled'].sort();
const DELETED = 'deleted';
const WITH_TIMER = ['timed', DELETED];

const topicOf = (prefix: string): string => `${prefix}-wallets`;

/** Creates a topic that remembers its ids and replies on any date, and makes calls to it. */
export async function fillWallets(cluster: Cluster, prefix: string): Promise<void> {
  const topic = topicOf(prefix);
  const { groups, routes, subscriptions, timers, topics } = cluster.admin;
  const times = { idWindow: `${THOUSAND_YEARS}ms`, groupTtl: '1s', cleanupInterval: '1s', holdTimers: 1 };
  await topics.create({ name: topic, partitions: 2, replicas: 3, ...times });
  await subscriptions.create({ topic, name: SUBSCRIPTION, steps: true });
  const producer = cluster.producer();
  await withTeller(cluster, topic, async () => {
    await call(producer, topic, SLEEPING, 'open');
    await until(`the sleep of ${topic}`, 60_000, async () => {
      const { partitions } = await topics.get(topic);
      const isInMemory = partitions.some(({ silent, groups }) => silent || groups > 0);
      return !isInMemory && (await sleepersOf(cluster, topic)).length === SLEEPING.length;
    });
    // From now on, no date makes a group sleep.
    await topics.alter(topic, { groupTtl: `${THOUSAND_YEARS}ms`, cleanupInterval: '1d' });
    await call(producer, topic, ['awake', 'moved', DELETED], 'open');
  });
  await until(
    `the timers of ${topic}`,
    60_000,
    async () => (await timers.list(topic)).total === WITH_TIMER.length,
  );
  await routes.move(topic, ['moved'], 1 - (await routes.get(topic, 'moved')).partition);
  await producer.send(topic, { group: DELETED, value: 'unhandled' });
  await groups.delete(topic, DELETED, { who: 'ann', why: 'ticket 9' });
  await producer.send(topic, { group: 'unhandled', value: 'open' }, { id: 'open' });
  await producer.close();
}

/** The messages, replies, states and timers. No worker runs, so each reply is a stored one. */
export async function walletContents(cluster: Cluster, prefix: string): Promise<Contents> {
  const topic = topicOf(prefix);
  const messages = await groupedMessagesOf(cluster, topic);
  const producer = cluster.producer();
  const replies: string[] = [];
  for (const { group, partition, offset, routeEpoch, sequence } of messages) {
    const receipt = { group, partition, offset, routeEpoch, sequence };
    if (ANSWERED.includes(group)) replies.push(`${await producer.reply(topic, SUBSCRIPTION, receipt)}`);
  }
  await producer.close();
  return {
    [`${prefix} id window`]: `${(await cluster.admin.topics.get(topic)).topic?.idWindowMs}`,
    [`${prefix} receipts of wallets`]: messages.map((message) => placeOf(message.group, message)).join(', '),
    [`${prefix} replies`]: replies.join(', '),
    [`${prefix} sleeping wallets`]: (await sleepersOf(cluster, topic)).join(' '),
    ...(await readableData(cluster, prefix)),
  };
}

/** Repeats each send and each call, and then makes a new call to each group. */
export async function goOnWithWallets(cluster: Cluster, prefix: string): Promise<Contents> {
  const topic = topicOf(prefix);
  const producer = cluster.producer();
  const seen: Contents = {};
  const duplicates: string[] = [];
  for (const group of KEPT) {
    const receipt = await producer.send(topic, { group, value: 'open' }, { id: 'open' });
    if (receipt.duplicate) duplicates.push(placeOf(group, receipt));
  }
  seen[`${prefix} receipts of duplicates`] = duplicates.join(', ');
  seen[`${prefix} id with another value`] = await producer
    .send(topic, { group: 'awake', value: 'other' }, { id: 'open' })
    .then(
      () => 'stored',
      ({ code }: SeriatimError) => code,
    );
  await withTeller(cluster, topic, async () => {
    seen[`${prefix} repeated calls`] = await call(producer, topic, KEPT, 'open');
    seen[`${prefix} repeated call of the deleted group`] = await call(producer, topic, [DELETED], 'open');
    seen[`${prefix} new calls`] = await call(producer, topic, [...KEPT, DELETED], 'close');
  });
  await producer.close();
  await until(
    `the cancelled timers of ${topic}`,
    60_000,
    async () => (await cluster.admin.timers.list(topic)).total === 0,
  );
  return { ...seen, ...(await readableData(cluster, prefix)) };
}

/** What a deletion removes. Reading it wakes no group. */
async function readableData(cluster: Cluster, prefix: string): Promise<Contents> {
  const topic = topicOf(prefix);
  const messages = await groupedMessagesOf(cluster, topic);
  const states: string[] = [];
  for await (const { group, state } of cluster.admin.subscriptions.listStates(topic, SUBSCRIPTION))
    states.push(`${group} ${state}`);
  const timers: string[] = [];
  for (const group of WITH_TIMER) {
    for (const { subscription, name } of await cluster.admin.timers.read(topic, group))
      timers.push(`${group}/${subscription}/${name}`);
  }
  return {
    [`${prefix} messages of wallets`]: messages
      .map(({ group, sequence }) => `${group} ${sequence}`)
      .join(', '),
    [`${prefix} states of wallets`]: states.sort().join(', '),
    [`${prefix} timers of wallets`]: timers.join(' '),
  };
}

/** A group's state lists the messages that it has handled. The reply shows that state. */
function serve({ group, sequence, value }: ConsumedMessage, step: Step): void {
  if (group === '') return;
  const state = `${step.state ?? ''}(${value})`;
  step.set(state);
  step.reply(`${group} ${sequence} ${state}`);
  if (!WITH_TIMER.includes(group)) return;
  if (`${value}` === 'open') step.setTimer('renewal', { after: '3650d', value: 'never' });
  else step.cancelTimer('renewal');
}

async function withTeller(cluster: Cluster, topic: string, work: () => Promise<void>): Promise<void> {
  const consumer = cluster.consumer({ topic, subscription: SUBSCRIPTION, steps: true });
  const running = consumer.run(serve);
  try {
    await work();
  } finally {
    await consumer.close();
    await running;
  }
}

/** Calls each group, with the value as the id. Returns the replies. */
async function call(
  producer: OrderedProducer,
  topic: string,
  groups: readonly string[],
  value: string,
): Promise<string> {
  const replies = groups.map((group) => producer.call(topic, SUBSCRIPTION, { group, value }, { id: value }));
  return (await Promise.all(replies)).join(', ');
}

async function groupedMessagesOf(cluster: Cluster, topic: string) {
  const messages = (await messagesOf(cluster, topic)).filter(({ group }) => group !== '');
  return messages.sort((a, b) => a.group.localeCompare(b.group, 'en') || a.sequence - b.sequence);
}

const placeOf = (
  group: string,
  { partition, offset, routeEpoch, sequence }: Omit<Receipt, 'duplicate'>,
): string => `${group} ${routeEpoch}:${sequence} at ${partition}/${offset}`;
