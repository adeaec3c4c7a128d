/** The retrying groups, compressed entries, shared runs and shared timers of a release. */
import type { Cluster, ConsumedMessage, Consumer, Receipt, Step, StepConsumer } from '@seriatim/client';
import { until } from '../../../scripts/lib/node-process.mjs';
import type { Contents } from './contents.ts';
import { messagesOf, THOUSAND_YEARS } from './scenario.ts';

/** `patient` retries for ever. The time of `hasty` is over when the data is opened. */
const RETRYING = { patient: 'forever', hasty: '1s' } as const;
/** `setter` sets the timers. `watcher` gets only the shared one. */
const WITH_STEPS = ['setter', 'watcher'];
const IDS = ['a', 'b', 'c', 'd', 'e', 'f'];
/** More than a group remembers of producers without a name. */
const STRANGERS = 70;
const PAST = Date.UTC(2020, 0, 1);
/** The recorded delay is over when the data is opened. The later one outlasts the test. */
const DELAYS = { recorded: 5_000, later: 3_600_000 };

const topicOf = (prefix: string): string => `${prefix}-hooks`;

/** Creates a compressed topic. Each group is named after what happens to it. */
export async function fillWebhooks(cluster: Cluster, prefix: string): Promise<void> {
  const topic = topicOf(prefix);
  const { subscriptions, timers, topics } = cluster.admin;
  const times = { idWindow: `${THOUSAND_YEARS}ms`, groupTtl: `${THOUSAND_YEARS}ms`, holdTimers: 1 };
  await topics.create({ name: topic, partitions: 1, replicas: 3, compress: 1, ...times });
  for (const [name, retryFor] of Object.entries(RETRYING))
    await subscriptions.create({ topic, name, retryFor, maxDeliveries: 2 });
  for (const name of WITH_STEPS) await subscriptions.create({ topic, name, steps: true });

  const named = cluster.producer({ producerName: topic });
  for (const group of ['failing', 'timed', 'crowded']) await named.send(topic, { group, value: 'first' });
  await named.close();
  const strangers = Array.from({ length: STRANGERS }, () => cluster.producer());
  await Promise.all(strangers.map((one) => one.send(topic, { group: 'crowded', value: 'stranger' })));
  await Promise.all(strangers.map((one) => one.close()));
  await sendWithIds(cluster, topic);

  await Promise.all([
    ...WITH_STEPS.map((name) => runSteps(cluster, topic, name)),
    ...Object.keys(RETRYING).map((name) => failOnceMore(cluster, topic, name, 'retrying', DELAYS.recorded)),
  ]);
  await until(`the timers of ${topic}`, 60_000, async () => (await timers.list(topic)).total === 2);
}

/** The settings, the retrying groups and the pending timers. */
export async function webhookContents(cluster: Cluster, prefix: string): Promise<Contents> {
  const topic = topicOf(prefix);
  const { groups, subscriptions, timers, topics } = cluster.admin;
  const contents: Contents = {};
  const retrying: string[] = [];
  for (const { name, retryForMilliseconds } of await subscriptions.list(topic)) {
    if (!(name in RETRYING)) continue;
    contents[`${topic}/${name} retries for`] = `${retryForMilliseconds}`;
    for await (const one of groups.listWaiting(topic, name, { kind: 'retrying' })) {
      retrying.push(`${name}/${one.group} ${one.failures}`);
      contents[`${topic}/${name} fails since`] = `${one.sinceMs}`;
    }
  }
  const pending = (await timers.read(topic, 'timed')).map(({ name }) => name);
  const ids = (await messagesOf(cluster, topic)).filter(({ group }) => group === 'identified');
  return {
    ...contents,
    [`${prefix} compression`]: `${(await topics.get(topic)).topic?.compress}`,
    [`${prefix} retrying groups`]: retrying.sort().join(', '),
    [`${prefix} timers of hooks`]: pending.sort().join(' '),
    [`${prefix} places of ids`]: ids.map(placeOf).join(', '),
  };
}

/** Repeats the sends with ids, fails each retrying group again, and lets the timers fire. */
export async function goOnWithWebhooks(cluster: Cluster, prefix: string): Promise<Contents> {
  const topic = topicOf(prefix);
  const { groups, timers, topics } = cluster.admin;
  const seen: Contents = {};
  const duplicates = (await sendWithIds(cluster, topic)).filter(({ duplicate }) => duplicate);
  seen[`${prefix} places of repeated ids`] = duplicates.map(placeOf).join(', ');

  const named = cluster.producer({ producerName: topic });
  const [position] = await named.positions(topic, ['crowded']);
  const { sequence } = await named.send(topic, { group: 'crowded', value: 'second' });
  await named.close();
  seen[`${prefix} named producer among strangers`] = `${position?.lastProducerSequence}, then ${sequence}`;

  await Promise.all([
    failOnceMore(cluster, topic, 'patient', 'retrying', DELAYS.later),
    failOnceMore(cluster, topic, 'hasty', 'parked', DELAYS.later),
  ]);
  for (const name of Object.keys(RETRYING)) {
    const { state, failures } = await groups.get(topic, name, 'failing');
    seen[`${topic}/${name} after another failure`] = `${failures}${state === 'parked' ? ' parked' : ''}`;
  }

  await topics.alter(topic, { holdTimers: 0 });
  await until(`the firing in ${topic}`, 60_000, async () => (await timers.list(topic)).total === 0);
  for (const name of WITH_STEPS) seen[`${topic}/${name} state`] = await runSteps(cluster, topic, name);
  return seen;
}

/** These sends begin together, so they share a run. Their values compress well. */
async function sendWithIds(cluster: Cluster, topic: string): Promise<Receipt[]> {
  const producer = cluster.producer();
  const receipts = await Promise.all(
    IDS.map((id) => producer.send(topic, { group: 'identified', value: id.repeat(2_000) }, { id })),
  );
  await producer.close();
  return receipts;
}

/** Fails the group `failing` once, and handles the others. */
async function failOnceMore(
  cluster: Cluster,
  topic: string,
  name: string,
  kind: 'retrying' | 'parked',
  delay: number,
): Promise<void> {
  const { groups, subscriptions } = cluster.admin;
  const before = (await groups.get(topic, name, 'failing')).failures;
  const consumer = cluster.consumer({ topic, subscription: name });
  const running = consumer.run((message) => {
    if (message.group === 'failing') message.nack({ delay, reason: 'no answer' });
  });
  await closeWhen(consumer, running, `a failure in ${topic}/${name}`, async () => {
    const { partitions } = await subscriptions.get(topic, name);
    const listed = await groups.listWaiting(topic, name, { kind }).next();
    return partitions[0]?.unsettled === 1 && !listed.done && listed.value.failures > before;
  });
}

/** Runs the steps of all stored messages. Returns the state of the group `timed`. */
async function runSteps(cluster: Cluster, topic: string, name: string): Promise<string> {
  const { subscriptions } = cluster.admin;
  const consumer = cluster.consumer({ topic, subscription: name, steps: true });
  const running = consumer.run(({ group, value }: ConsumedMessage, step: Step) => {
    if (group !== 'timed') return;
    step.set(`${step.state ?? ''}(${value})`);
    if (name !== 'setter' || `${value}` !== 'first') return;
    step.setTimer('own', { at: PAST, value: 'own' });
    step.setTimer('shared', { at: PAST + 1, value: 'shared', shared: true });
  });
  await closeWhen(consumer, running, `the steps of ${topic}/${name}`, async () => {
    const { partitions } = await subscriptions.get(topic, name);
    return partitions.every(({ code, unsettled }) => code === '' && unsettled === 0);
  });
  return `${await subscriptions.state(topic, name, 'timed')}`;
}

async function closeWhen(
  consumer: Consumer | StepConsumer,
  running: Promise<void>,
  what: string,
  isDone: () => Promise<boolean>,
): Promise<void> {
  try {
    await until(what, 60_000, isDone);
  } finally {
    await consumer.close();
    await running;
  }
}

const placeOf = ({ sequence, offset }: Pick<Receipt, 'sequence' | 'offset'>): string =>
  `${sequence} at ${offset}`;
