/**
 * `npm run bench -- timers [--timers N] [--pace N]`: gives N groups one timer each, and measures
 * memory, lateness, restarts, and N timers that are due at once. It needs Linux.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Reader } from '@seriatim/client';
import { ProcessCluster } from '../support/process-cluster.ts';
import { ownBytesOf } from './cost.ts';

const TOPIC = 'orders';
const OTHER = 'other';
const VALUE = randomBytes(100);
const FIRING_PER_SECOND = 5_000;
const FIRING_SECONDS = 20;
const OTHER_PER_SECOND = 200;
const QUIET_MILLISECONDS = 15_000;
const MESSAGES_PER_CALL = 1_000;
const CALLS_AT_ONCE = 4;

const { values } = parseArgs({
  options: { timers: { type: 'string', default: '1000000' }, pace: { type: 'string' } },
});
const count = Number(values.timers);
const settings = values.pace === undefined ? {} : { timersPerSecondMax: Number(values.pace) };
const nodes = await ProcessCluster.start({ settings });
const { admin } = nodes.cluster;
const producer = nodes.cluster.producer({ timeoutMilliseconds: 120_000 });
const secondsSince = (start: number): string => `${((Date.now() - start) / 1_000).toFixed(1)} s`;

try {
  for (const name of [TOPIC, OTHER]) await admin.topics.create({ name });
  await measureMemory();
  await restart('one node', () => nodes.kill(nodes.node(1)));
  await restart('all nodes', () => nodes.killAll());
  await measureLateness();
  await measureBurst();
  if (nodes.unexpectedEnds.length > 0) throw new Error(nodes.unexpectedEnds.join('\n'));
} finally {
  await nodes.destroy();
}

/** Sends a message to each of the first `groups` groups. With `dueOf`, it sets the timer `name`. */
async function send(groups: number, name = '', dueOf?: (number: number) => number): Promise<void> {
  const calls: Promise<unknown>[] = [];
  for (let first = 0; first < groups; first += MESSAGES_PER_CALL) {
    const messages = Array.from({ length: MESSAGES_PER_CALL }, (_, at) => ({
      group: `order-${first + at}`,
      value: 'created',
      timers: dueOf && { [name]: { at: dueOf(first + at), value: VALUE } },
    }));
    if (calls.push(producer.send(TOPIC, messages)) >= CALLS_AT_ONCE) await calls.shift();
  }
  await Promise.all(calls);
}

/** Compares each node's own memory with that for the same groups without timers. */
async function measureMemory(): Promise<void> {
  const memory = (): Promise<number[]> =>
    sleep(5_000).then(() => nodes.nodes.map(({ pid = 0 }) => ownBytesOf(pid)));
  await send(count);
  const before = await memory();
  const start = Date.now();
  await send(count, 'unpaid', (number) => start + 86_400_000 + number);
  console.log(`${count} timers were set in ${secondsSince(start)}`);
  const each = (await memory()).map((bytes, at) =>
    Math.round((bytes - (before[at] ?? 0)) / count - VALUE.length),
  );
  console.log(`bytes for each timer beside its message, by node: ${each.join(', ')}`);
}

/** Measures the time until all nodes are ready, and all partitions list their timers. */
async function restart(name: string, kill: () => Promise<void>): Promise<void> {
  await kill();
  const start = Date.now();
  await nodes.startAll();
  const { total } = await admin.timers.list(TOPIC);
  console.log(`restart after a kill of ${name}: ${secondsSince(start)}, ${total} timers`);
}

/** Lateness is the time from a timer's due time until a reader has its message. */
async function measureLateness(): Promise<void> {
  const firing = FIRING_PER_SECOND * FIRING_SECONDS;
  const start = Date.now() + QUIET_MILLISECONDS;
  await send(firing, 'soon', (number) => start + Math.floor((1_000 * number) / FIRING_PER_SECOND));
  if (Date.now() > start - 1_000) throw new Error('setting the timers took too long');
  const late: number[] = [];
  for await (const batch of new Reader({ cluster: nodes.cluster }).readBatches({
    topic: TOPIC,
    from: 'latest',
  })) {
    for (const { timer } of batch) if (timer !== undefined) late.push(Date.now() - timer.due);
    if (late.length >= firing) break;
  }
  console.log(`lateness at ${FIRING_PER_SECOND} a second: ${spread(late)}`);
}

async function measureBurst(): Promise<void> {
  const due = Date.now();
  await nodes.admin.topics.alter(TOPIC, { holdTimers: 1 });
  await send(count, 'unpaid', () => due);
  await sendBeside(sleep(QUIET_MILLISECONDS));
  console.log(`another topic before: ${await sendBeside(sleep(QUIET_MILLISECONDS))}`);
  const stored = await nodes.storedMessages(TOPIC);
  const start = Date.now();
  const fire = async (): Promise<void> => {
    await nodes.admin.topics.alter(TOPIC, { holdTimers: 0 });
    while ((await admin.timers.list(TOPIC, { limit: 1 })).total > 0) await sleep(500);
    console.log(`${(await nodes.storedMessages(TOPIC)) - stored} timers fired in ${secondsSince(start)}`);
  };
  console.log(`another topic meanwhile: ${await sendBeside(fire())}`);
  console.log(`another topic afterwards: ${await sendBeside(sleep(QUIET_MILLISECONDS))}`);
}

/** Sends to another topic at a steady rate until `work` ends, and returns the latencies. */
async function sendBeside(work: Promise<void>): Promise<string> {
  const calls: Promise<number>[] = [];
  const timer = setInterval(() => {
    const start = performance.now();
    const sent = producer.send(OTHER, { group: `user-${calls.length % 100}`, value: VALUE });
    calls.push(sent.then(() => performance.now() - start));
  }, 1_000 / OTHER_PER_SECOND);
  await work.finally(() => clearInterval(timer));
  return spread(await Promise.all(calls));
}

function spread(times: number[]): string {
  times.sort((a, b) => a - b);
  const at = (part: number): string => `${times[Math.floor(part * (times.length - 1))]?.toFixed(1)} ms`;
  return `least ${at(0)}, p50 ${at(0.5)}, p99 ${at(0.99)}, most ${at(1)}`;
}
