/**
 * `npm run bench -- retrying [--groups N] [--pause SECONDS] [--rounds N] [--seconds N] [--nodes N]`
 *
 * Measures the rate of healthy groups in one subscription, alternately without and with retrying
 * groups, and the time of the lists by cause. Each retrying group fails once in each pause. With
 * 100,000 groups and a pause of 5 minutes, 333 retries a second come due. Due retries give way to
 * healthy groups, so the output also has the retries that have run.
 */

import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { crc32 } from 'node:zlib';
import type { ConsumedMessage } from '@seriatim/client';
import { ProcessCluster } from '../test/support/process-cluster.ts';
import { bulkSend, secondsSince } from './support/bulk-send.ts';
import { median } from './support/statistics.ts';

const topic = 'hooks';
const subscription = 'delivery';
const VALUE = 'x'.repeat(100);
const HEALTHY_GROUPS = 1_000;
/** The producer sends this many healthy messages at a time, and stays at most two batches ahead. */
const BATCH_MESSAGES = 8_000;
/** A light load for this time gathers the leaders on one node, as the start of an outage does. */
const LIGHT_MILLISECONDS = 6_000;
const WARM_UP_MILLISECONDS = 6_000;
const WAIT_SECONDS_MAX = 300;

const option = (value: number) => ({ type: 'string', default: String(value) }) as const;
const { values } = parseArgs({
  options: {
    groups: option(100_000),
    pause: option(300),
    rounds: option(3),
    seconds: option(8),
    nodes: option(3),
  },
});
const groups = Number(values.groups);
const seconds = Number(values.seconds);
const pauseMilliseconds = 1_000 * Number(values.pause);

const nodes = await ProcessCluster.start({ nodes: Number(values.nodes) });
const { admin } = nodes.cluster;
const producer = nodes.cluster.producer({ timeout: '2m' });
const counts = { sent: 0, handled: 0, retries: 0 };

try {
  await admin.topics.create({ name: topic });
  await admin.subscriptions.create({ topic, name: subscription, retryFor: '3d' });
  const consumer = nodes.cluster.consumer({ topic, subscription });
  await Promise.all([consumer.run(handle), compare().finally(() => consumer.close())]);
  if (nodes.unexpectedEnds.length > 0) throw new Error(nodes.unexpectedEnds.join('\n'));
} finally {
  await nodes.destroy();
}

function handle(message: ConsumedMessage): void {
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

/** Compares each rate with the mean of the rates without retrying groups before and after it. */
async function compare(): Promise<void> {
  console.log(
    `${groups} retrying groups, of which ${Math.round(groups / Number(values.pause))} a second come due`,
  );
  const ratios: number[] = [];
  let before = await measure('without');
  for (let round = 0; round < Number(values.rounds); round++) {
    await beginOutage();
    const during = await measure('with');
    await timeLists();
    // A reset forgets all failures at once.
    await admin.subscriptions.reset(topic, subscription, 'latest');
    const after = await measure('without');
    ratios.push(during / ((before + after) / 2));
    before = after;
  }
  const each = ratios.map((ratio) => ratio.toFixed(2)).join(', ');
  console.log(`healthy groups keep ${median(ratios).toFixed(2)} of their rate (median of ${each})`);
}

async function beginOutage(): Promise<void> {
  await bulkSend(producer, {
    topic,
    from: 0,
    to: groups,
    messageOf: (number) => ({ group: `down-${number}`, value: VALUE }),
  });
  await until('all groups retry', 250, async () => {
    const { partitions } = await admin.subscriptions.get(topic, subscription, { topGroups: 0 });
    return partitions.reduce((sum, { groupsRetrying }) => sum + groupsRetrying, 0) === groups;
  });
}

/** Returns the healthy messages a second, after a time to warm up. */
async function measure(label: string): Promise<number> {
  await lightLoad();
  await loadDuring(pause(WARM_UP_MILLISECONDS));
  const { handled, retries } = counts;
  const start = performance.now();
  await loadDuring(pause(1_000 * seconds));
  const perSecond = (count: number): number => Math.round(count / secondsSince(start));
  const rate = perSecond(counts.handled - handled);
  console.log(
    `${label}: ${rate} healthy messages and ${perSecond(counts.retries - retries)} retries a second, leaders on ${await leadingNodes()}`,
  );
  return rate;
}

async function lightLoad(): Promise<void> {
  for (const end = performance.now() + LIGHT_MILLISECONDS; performance.now() < end; await pause(100)) {
    await bulkSend(producer, { topic, from: 0, to: HEALTHY_GROUPS, messageOf: healthyMessage });
    counts.sent += HEALTHY_GROUPS;
  }
}

function healthyMessage(number: number): { group: string; value: string } {
  return { group: `well-${number % HEALTHY_GROUPS}`, value: VALUE };
}

/** The rate depends on them too. */
async function leadingNodes(): Promise<string> {
  const { partitions } = await admin.topics.get(topic);
  return `node ${[...new Set(partitions.map(({ leader }) => leader))].join(', ')}`;
}

/** Both lists are asked under full load, and count only when they are complete. */
async function timeLists(): Promise<void> {
  let cause = '';
  await timed('the causes', async () => {
    const [first] = (await admin.cluster.overview({ topic, subscription })).retryingCauses;
    cause = first?.id ?? '';
    return first?.groups === groups;
  });
  const limit = Math.min(groups, 100);
  await timed(`${limit} groups of the cause`, async () => {
    const page = [];
    for await (const one of admin.groups.listWaiting(topic, subscription, { kind: 'retrying', cause, limit }))
      page.push(one);
    return page.length === limit;
  });
}

function timed(what: string, isComplete: () => Promise<boolean>): Promise<void> {
  const start = performance.now();
  const report = (): void => console.log(`  list of ${what}: ${secondsSince(start).toFixed(2)} s`);
  return loadDuring(until(`the list has ${what}`, 50, isComplete).then(report));
}

/** Sends healthy messages until `task` ends, and waits until all are handled. */
async function loadDuring(task: Promise<void>): Promise<void> {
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
