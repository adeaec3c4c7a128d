/**
 * `npm run bench -- sleep [--groups N]`: lets N groups pass through one topic without retention,
 * wakes some, reads all with a new subscription, and restarts a node.
 * `--against PROGRAM` compares the rates with another build of `seriatim-node` instead.
 * It needs Linux, because it reads /proc.
 */

import { randomBytes } from 'node:crypto';
import { parseArgs } from 'node:util';
import type { ConsumedMessage } from '@seriatim/client';
import { megabytes } from '../test/support/image-watch.ts';
import { ProcessCluster } from '../test/support/process-cluster.ts';
import { randomBelow } from '../test/support/random.mjs';
import { bulkSend, secondsSince } from './support/bulk-send.ts';
import { scrape, valuesOf, withPeaks } from './support/node-figures.ts';
import { percentile } from './support/statistics.ts';

const TOPIC = 'orders';
const GROUPS_MAX = 500_000;
/** Figures are printed after this many groups. It is the default limit of a topic too. */
const STEP = 2_000_000;
const WAKINGS = 2_000;
const KNOWN_GROUPS = 10_000;
const ROUNDS = 3;
const VALUE = randomBytes(100);

const { values } = parseArgs({
  options: { groups: { type: 'string', default: '20000000' }, against: { type: 'string' } },
});
const nameOf = (number: number): string => `order-${number}`;

if (values.against === undefined)
  await withNodes(GROUPS_MAX, (nodes) => passThrough(nodes, Number(values.groups)));
else await compare(values.against);

async function withNodes(
  groupsMax: number,
  run: (nodes: ProcessCluster) => Promise<void>,
  program?: string,
): Promise<void> {
  const nodes = await ProcessCluster.start(program === undefined ? {} : { program });
  try {
    await nodes.cluster.admin.topics.create({ name: TOPIC, groupsMax });
    await run(nodes);
    if (nodes.unexpectedEnds.length > 0) throw new Error(nodes.unexpectedEnds.join('\n'));
  } finally {
    await nodes.destroy();
  }
}

/** The other build keeps all groups awake. The first groups, of which none sleeps, do not count. */
async function compare(other: string): Promise<void> {
  const measure = (name: string) => async (nodes: ProcessCluster) => {
    await send(nodes, 0, GROUPS_MAX, nameOf);
    const fresh = await send(nodes, GROUPS_MAX, STEP, nameOf);
    const known = await send(nodes, 0, STEP, (number) => nameOf(STEP - 1 - (number % KNOWN_GROUPS)));
    console.log(`${name}: ${fresh} messages a second to new groups, ${known} to known groups`);
  };
  for (let round = 0; round < ROUNDS; round++) {
    await withNodes(STEP, measure('other'), other);
    await withNodes(GROUPS_MAX, measure('this'));
  }
}

async function passThrough(nodes: ProcessCluster, groups: number): Promise<void> {
  for (let from = 0; from < groups; from += STEP) {
    const to = Math.min(groups, from + STEP);
    await watched(nodes, `${to} groups`, () => send(nodes, from, to, nameOf));
  }
  await wake(nodes, groups);
  await restartOneNode(nodes, groups);
  await watched(nodes, 'a new subscription', () => consume(nodes, groups + 1));
}

/** Measures the time until all nodes are ready, and have stored an old and a new group. */
async function restartOneNode(nodes: ProcessCluster, fresh: number): Promise<void> {
  await nodes.kill(nodes.node(1));
  const start = performance.now();
  await nodes.startAll();
  const messages = [fresh % STEP, fresh].map((number) => ({ group: nameOf(number), value: VALUE }));
  await nodes.cluster.producer({ timeout: 300_000 }).send(TOPIC, messages);
  console.log(`restart after a kill of one node: ${secondsSince(start).toFixed(1)} s`);
}

/** Prints the rate of some work, and the figures of the worst node. */
async function watched(nodes: ProcessCluster, name: string, work: () => Promise<number>): Promise<void> {
  const { result: rate, peaks } = await withPeaks(nodes, work);
  const peak = Math.max(...peaks);
  const metrics = (await scrape(nodes)).join('');
  const highest = (metric: string): number => Math.max(0, ...valuesOf(metrics, metric));
  const refused = highest('seriatim_unrouted_groups_total');
  console.log(`${name}: ${rate} a second, peak ${megabytes(peak)}, ${refused} refused`);
}

/** Returns messages a second. */
async function send(
  { cluster }: ProcessCluster,
  from: number,
  to: number,
  groupOf: (number: number) => string,
): Promise<number> {
  const producer = cluster.producer({ timeout: 300_000 });
  const messageOf = (number: number) => ({ group: groupOf(number), value: VALUE });
  const rate = await bulkSend(producer, { topic: TOPIC, from, to, messageOf });
  await producer.close();
  return rate;
}

/** Sends two messages to each of some old groups: the first one wakes it. */
async function wake({ cluster }: ProcessCluster, groups: number): Promise<void> {
  const producer = cluster.producer();
  const times: number[][] = [[], []];
  const apart = Math.floor((groups - 2 * GROUPS_MAX) / WAKINGS);
  for (let done = 0; done < WAKINGS; done++) {
    const group = nameOf(done * apart + randomBelow(apart));
    for (const [at, list] of times.entries()) {
      const start = performance.now();
      const { sequence } = await producer.send(TOPIC, { group, value: VALUE });
      list.push(performance.now() - start);
      if (sequence !== at + 2) throw new Error(`${group} got sequence ${sequence}`);
    }
  }
  const [asleep, awake] = times.map((list) =>
    [50, 99].map((percent) => percentile(list, percent).toFixed(1)).join(' and '),
  );
  console.log(`a send at p50 and p99: ${asleep} ms to a sleeping group, ${awake} ms to one that is awake`);
}

/** Reads all messages, and throws if one overtakes another. Returns messages a second. */
async function consume(nodes: ProcessCluster, groups: number): Promise<number> {
  const messages = await nodes.storedMessages(TOPIC);
  await nodes.cluster.admin.subscriptions.create({ topic: TOPIC, name: 'all', start: 'earliest' });
  const consumer = nodes.cluster.consumer({ topic: TOPIC, subscription: 'all' });
  const sequences = new Uint8Array(groups);
  const start = performance.now();
  let left = messages;
  let disorder = '';
  const check = (batch: readonly ConsumedMessage[]): void => {
    for (const { group, sequence } of batch) {
      const number = Number(group.slice(nameOf(0).length - 1));
      const next = (sequences[number] ?? 0) + 1;
      if (sequence > next) disorder ||= `${group} got sequence ${sequence} before ${next}`;
      if (sequence < next) continue;
      sequences[number] = sequence;
      left--;
    }
    if (left === 0 || disorder) void consumer.close();
  };
  await consumer.run(check, { batch: 10_000 });
  if (disorder) throw new Error(disorder);
  return Math.round(messages / secondsSince(start));
}
