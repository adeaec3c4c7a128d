/**
 * `npm run bench -- retrying [--groups N] [--pause SECONDS] [--rounds N] [--seconds N] [--nodes N]
 * [--profile DIRECTORY]`
 *
 * Measures the rate of healthy groups in two clusters, in short turns. Both have the same further
 * groups, which are done in one and retry in the other. It also times the lists by cause.
 *
 * Each retrying group fails once in each pause. With 100,000 groups and a pause of 5 minutes, 333
 * retries a second come due. They give way to healthy groups, so the output has those that ran.
 */

import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { crc32 } from 'node:zlib';
import type { ConsumedMessage, Producer } from '@seriatim/client';
import { ProcessCluster } from '../test/support/process-cluster.ts';
import { bulkSend, secondsSince } from './support/bulk-send.ts';
import { installProbe, profiled } from './support/probe.ts';
import { median } from './support/statistics.ts';

const topic = 'hooks';
const subscription = 'delivery';
const VALUE = 'x'.repeat(100);
const HEALTHY_GROUPS = 1_000;
/** The producer sends this many healthy messages at a time, and stays at most two batches ahead. */
const BATCH_MESSAGES = 8_000;
const WARM_UP_ROUNDS = 3;
const WARM_UP_MILLISECONDS = 1_000;
const PROFILED_TURNS = 4;
const WAIT_SECONDS_MAX = 300;

const option = (value: number) => ({ type: 'string', default: String(value) }) as const;
const { values } = parseArgs({
  options: {
    groups: option(100_000),
    pause: option(300),
    rounds: option(15),
    seconds: option(2),
    nodes: option(3),
    profile: { type: 'string' },
  },
});
const groups = Number(values.groups);
const seconds = Number(values.seconds);
const pauseMilliseconds = 1_000 * Number(values.pause);

/** One of the two clusters. */
interface Side {
  readonly nodes: ProcessCluster;
  readonly producer: Producer;
  readonly counts: { sent: number; handled: number; retries: number };
}

if (values.profile !== undefined) await installProbe();
await withSide((well) => withSide((troubled) => compare(well, troubled)));

async function withSide(use: (side: Side) => Promise<void>): Promise<void> {
  const nodes = await ProcessCluster.start({ nodes: Number(values.nodes) });
  const { cluster } = nodes;
  try {
    await cluster.admin.topics.create({ name: topic });
    await cluster.admin.subscriptions.create({ topic, name: subscription });
    const producer = cluster.producer({ timeout: '2m' });
    const side = { nodes, producer, counts: { sent: 0, handled: 0, retries: 0 } };
    const consumer = cluster.consumer({ topic, subscription });
    const running = consumer.run((message) => handle(side, message));
    await Promise.all([running, use(side).finally(() => consumer.close())]);
    if (nodes.unexpectedEnds.length > 0) throw new Error(nodes.unexpectedEnds.join('\n'));
  } finally {
    await nodes.destroy();
  }
}

function handle({ counts }: Side, message: ConsumedMessage): void {
  if (message.group.startsWith('well')) {
    counts.handled++;
    return;
  }
  if (message.attempt > 1) counts.retries++;
  // The first pause spreads the groups evenly, as they are after hours of an outage.
  const delay = Math.ceil(
    pauseMilliseconds * (message.attempt > 1 ? 1 : (crc32(message.group) + 1) / 2 ** 32),
  );
  // No two reasons are equal, which is the most work for the list by cause.
  message.nack({ delay, reason: `HTTP 503 from ${message.group}, request ${randomUUID()}` });
}

async function compare(well: Side, troubled: Side): Promise<void> {
  console.log(
    `${groups} retrying groups, of which ${Math.round(groups / Number(values.pause))} a second come due`,
  );
  await sendToEach(well, 'well');
  well.counts.sent += groups;
  await beginOutage(troubled);
  const ratios: number[] = [];
  for (let round = -WARM_UP_ROUNDS; round < Number(values.rounds); round++) {
    const ratio = (await measure(troubled, 'with')) / (await measure(well, 'without'));
    if (round >= 0) ratios.push(ratio);
  }
  if (values.profile !== undefined) {
    await profile(values.profile, troubled, 'with');
    await profile(values.profile, well, 'without');
  }
  await troubled.nodes.cluster.admin.subscriptions.resume(topic, subscription);
  await timeLists(troubled);
  const each = ratios.map((ratio) => ratio.toFixed(2)).join(', ');
  console.log(`healthy groups keep ${median(ratios).toFixed(2)} of their rate (median of ${each})`);
}

async function sendToEach({ producer }: Side, prefix: string): Promise<void> {
  const messageOf = (number: number) => ({ group: `${prefix}-partner-${number}`, value: VALUE });
  await bulkSend(producer, { topic, from: 0, to: groups, messageOf });
}

async function beginOutage(side: Side): Promise<void> {
  await sendToEach(side, 'down');
  const { subscriptions } = side.nodes.cluster.admin;
  await until('all groups retry', 250, async () => {
    const { partitions } = await subscriptions.get(topic, subscription, { topGroups: 0 });
    return partitions.reduce((sum, { groupsRetrying }) => sum + groupsRetrying, 0) === groups;
  });
}

/** Returns the healthy messages a second. Then it pauses the side, so that it takes no CPU time. */
async function measure(side: Side, label: string): Promise<number> {
  const { counts } = side;
  const { admin } = side.nodes.cluster;
  await admin.subscriptions.resume(topic, subscription);
  await loadDuring(side, pause(WARM_UP_MILLISECONDS));
  const { handled, retries } = counts;
  const start = performance.now();
  await loadDuring(side, pause(1_000 * seconds));
  const perSecond = (count: number): number => Math.round(count / secondsSince(start));
  const [rate, retryRate] = [perSecond(counts.handled - handled), perSecond(counts.retries - retries)];
  await admin.subscriptions.pause(topic, subscription);
  // The rate depends on the places of the leaders too.
  const leaders = new Set((await admin.topics.get(topic)).partitions.map(({ leader }) => leader));
  console.log(
    `${label}: ${rate} healthy messages and ${retryRate} retries a second; nodes that lead: ${leaders.size}`,
  );
  return rate;
}

/** Writes CPU profiles of the client and the nodes during some more turns. */
async function profile(directory: string, side: Side, label: string): Promise<void> {
  const pids = [process, ...side.nodes.nodes].map(({ pid }, at) => [`${label}-${at}`, pid] as const);
  await profiled(directory, Object.fromEntries(pids), async () => {
    for (let turn = 0; turn < PROFILED_TURNS; turn++) await measure(side, label);
  });
}

function healthyMessage(number: number): { group: string; value: string } {
  return { group: `well-${number % HEALTHY_GROUPS}`, value: VALUE };
}

/** Both lists are asked under full load, and count only when they are complete. */
async function timeLists(side: Side): Promise<void> {
  const { admin } = side.nodes.cluster;
  let cause = '';
  await timed(side, 'the causes', async () => {
    const [first] = (await admin.cluster.overview({ topic, subscription })).retryingCauses;
    cause = first?.id ?? '';
    return first?.groups === groups;
  });
  const limit = Math.min(groups, 100);
  await timed(side, `${limit} groups of the cause`, async () => {
    const page = [];
    for await (const one of admin.groups.listWaiting(topic, subscription, { kind: 'retrying', cause, limit }))
      page.push(one);
    return page.length === limit;
  });
}

function timed(side: Side, what: string, isComplete: () => Promise<boolean>): Promise<void> {
  const start = performance.now();
  const report = (): void => console.log(`  list of ${what}: ${secondsSince(start).toFixed(2)} s`);
  return loadDuring(side, until(`the list has ${what}`, 50, isComplete).then(report));
}

/** Sends healthy messages until `task` ends, and waits until all are handled. */
async function loadDuring({ producer, counts }: Side, task: Promise<void>): Promise<void> {
  let isOver = false;
  const behindAtMost = (messages: number): Promise<void> =>
    until('healthy messages are handled', 2, () => counts.sent - counts.handled <= messages);
  const send = async (): Promise<void> => {
    while (!isOver) {
      await bulkSend(producer, { topic, from: 0, to: BATCH_MESSAGES, messageOf: healthyMessage });
      counts.sent += BATCH_MESSAGES;
      await behindAtMost(BATCH_MESSAGES);
    }
  };
  const ended = task.finally(() => {
    isOver = true;
  });
  await Promise.all([ended, send()]);
  await behindAtMost(0);
}

async function until(
  what: string,
  everyMilliseconds: number,
  holds: () => boolean | Promise<boolean>,
): Promise<void> {
  for (const start = performance.now(); !(await holds()); await pause(everyMilliseconds))
    if (secondsSince(start) > WAIT_SECONDS_MAX) throw new Error(`waited in vain until ${what}`);
}
