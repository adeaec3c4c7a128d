/**
 * `npm run bench -- growth [NAME] [PROGRAM]`: counts the bytes of two costs that must not grow
 * faster than the work. NAME chooses the cases whose name contains it. PROGRAM is another build of
 * `seriatim-node`. It needs Linux, because it reads /proc.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { OrderedProducer, RejectMessage } from '@seriatim/client';
import { peakBytesOf, readBy } from '../test/support/cost.ts';
import { ImageWatch, logBytes, megabytes } from '../test/support/image-watch.ts';
import { ProcessCluster } from '../test/support/process-cluster.ts';
import { randomValues } from './support/values.ts';

const KIB = 1024;
const MESSAGES_PER_CALL = 1_000;
const CALLS_AT_ONCE = 8;
/** A node finishes its work in the background within this time. */
const SETTLE_MILLISECONDS = 1_500;
const CYCLES = 2;
/** The restart replays at least this part of the most that a start would have had to replay. */
const WORST_PART = 0.9;
/** A step that has no common divisor with the numbers of groups, so it visits each group. */
const STRIDE = 7_919;
const [TOPIC, SUBSCRIPTION] = ['growth', 'all'];
const [chosen = '', program] = process.argv.slice(2);

interface Case {
  readonly partitions?: number;
  readonly measure: (nodes: ProcessCluster) => Promise<void>;
}

const CASES: Readonly<Record<string, Case>> = {
  'images with 100,000 groups': { measure: (nodes) => images(nodes, 100_000) },
  'images with 1,000,000 groups': { measure: (nodes) => images(nodes, 1_000_000) },
  'retry of 1,000 parked groups': { measure: (nodes) => retry(nodes, 1_000, 20) },
  // The parked messages take 20 MB, which is more than a partition keeps for a subscription.
  'retry of 1,000 parked groups in one partition': {
    partitions: 1,
    measure: (nodes) => retry(nodes, 1_000, 20),
  },
};

for (const [name, { measure, ...topic }] of Object.entries(CASES)) {
  if (!name.includes(chosen)) continue;
  console.log(name);
  const nodes = await ProcessCluster.start({
    // A busy machine must not cause elections.
    settings: { raft: { electionTimeoutMilliseconds: 5_000 } },
    ...(program === undefined ? {} : { program }),
  });
  try {
    await nodes.admin.topics.create({ name: TOPIC, groupsMax: 2_000_000, ...topic });
    await measure(nodes);
  } finally {
    await nodes.destroy();
  }
}

/**
 * Creates the groups, and then counts whole cycles, in which each partition writes an image. At the
 * end it kills a node when a start has the most to replay.
 */
async function images(nodes: ProcessCluster, groups: number): Promise<void> {
  // The names are as long as a UUID.
  const nameOf = (number: number): string => String(number).padStart(36, 'group-');
  const sendUntil = (isDone: () => boolean): Promise<void> =>
    fill(nodes, isDone, KIB, (number) => nameOf((number * STRIDE) % 10_000));
  const { partitions } = await nodes.admin.topics.get(TOPIC);
  const watch = new ImageWatch(nodes.node(1));
  const cycle = (): Promise<void> => {
    const written = watch.countShards();
    return sendUntil(() => written() >= partitions.length);
  };
  try {
    await fill(nodes, (sent) => sent >= groups, 100, nameOf);
    watch.report('new groups');
    await cycle();
    watch.report('until each partition has an image');
    for (let done = 0; done < CYCLES; done++) await cycle();
    watch.report(`${CYCLES} cycles`);
    const worst = WORST_PART * watch.uncoveredBytesMax;
    await sendUntil(() => watch.uncoveredBytes >= worst);
    await nodes.kill(nodes.node(1));
  } finally {
    watch.stop();
  }
  const start = performance.now();
  await nodes.startAll();
  const seconds = ((performance.now() - start) / 1_000).toFixed(1);
  await sleep(SETTLE_MILLISECONDS);
  const replayed = `${megabytes(watch.uncoveredBytes)} to replay (at most ${megabytes(watch.uncoveredBytesMax)})`;
  console.log(
    `  restart with ${replayed}: ${seconds} s, peak RSS ${megabytes(peakBytesOf(nodes.node(1).pid ?? 0))}`,
  );
}

/** Parks every tenth group, and then retries these one by one, as `group resolve --all` does. */
async function retry(nodes: ProcessCluster, parked: number, messagesEach: number): Promise<void> {
  const { admin } = nodes.cluster;
  await admin.subscriptions.create({ topic: TOPIC, name: SUBSCRIPTION });
  const groups = 10 * parked;
  await fill(
    nodes,
    (sent) => sent >= groups * messagesEach,
    KIB,
    (number) => String((number * STRIDE) % groups),
  );
  await consume(nodes, (groups - parked) * messagesEach, (group) => group.endsWith('0'));
  await sleep(SETTLE_MILLISECONDS);
  const pids = nodes.nodes.map(({ pid = 0 }) => pid);
  const [before, start] = [readBy(pids), performance.now()];
  const retryAll = async (): Promise<void> => {
    const names: string[] = [];
    for await (const { group } of admin.groups.listParked(TOPIC, SUBSCRIPTION)) names.push(group);
    for (const name of names) await admin.groups.resolve(TOPIC, SUBSCRIPTION, name, { type: 'retry' });
  };
  await Promise.all([consume(nodes, parked * messagesEach, () => false), retryAll()]);
  const [read, log, seconds] = [
    readBy(pids) - before,
    logBytes(nodes.node(1)),
    (performance.now() - start) / 1_000,
  ];
  const times = `${(read / log).toFixed(2)} times the log of ${megabytes(log)}`;
  console.log(`  ${megabytes(read)} read in ${seconds.toFixed(1)} s: ${times}`);
}

async function fill(
  { cluster }: ProcessCluster,
  isDone: (sent: number) => boolean,
  bytes: number,
  groupOf: (number: number) => string,
): Promise<void> {
  const producer = new OrderedProducer({ cluster, timeout: 300_000 });
  const value = randomValues(bytes);
  const calls: Promise<unknown>[] = [];
  for (let from = 0; !isDone(from); from += MESSAGES_PER_CALL) {
    const messages = Array.from({ length: MESSAGES_PER_CALL }, (_, at) => ({
      group: groupOf(from + at),
      value: value(),
    }));
    calls.push(producer.send(TOPIC, messages));
    if (calls.length >= CALLS_AT_ONCE) await calls.shift();
  }
  await Promise.all(calls);
}

/** Consumes until `count` messages have succeeded. */
async function consume(
  { cluster }: ProcessCluster,
  count: number,
  rejects: (group: string) => boolean,
): Promise<void> {
  const consumer = cluster.consumer({ topic: TOPIC, subscription: SUBSCRIPTION });
  // Without listeners, the consumer logs each of these events.
  for (const event of ['connected', 'failed', 'parked'] as const) consumer.events.on(event, () => {});
  let left = count;
  await consumer.run(
    ({ group }) => {
      if (rejects(group)) throw new RejectMessage('rejected on purpose');
      if (--left === 0) void consumer.close();
    },
    { concurrency: 16 },
  );
}
