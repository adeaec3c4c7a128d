/**
 * `npm run bench -- timers [--timers N] [--pace N]`: gives N groups one timer each, and measures
 * the restart of one node, and how late further timers fire.
 */
import { randomBytes } from 'node:crypto';
import { parseArgs } from 'node:util';
import { Reader } from '@seriatim/client';
import { ProcessCluster } from '../test/support/process-cluster.ts';
import { spreadOf } from './support/statistics.ts';

const TOPIC = 'orders';
const VALUE = randomBytes(100);
const FIRING_PER_SECOND = 5_000;
const FIRING_SECONDS = 20;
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
const producer = nodes.cluster.producer({ timeout: 120_000 });
const secondsSince = (start: number): string => `${((Date.now() - start) / 1_000).toFixed(1)} s`;

try {
  await admin.topics.create({ name: TOPIC });
  const tomorrow = Date.now() + 86_400_000;
  await send(count, 'unpaid', (number) => tomorrow + number);
  await restartOneNode();
  await measureLateness();
  if (nodes.unexpectedEnds.length > 0) throw new Error(nodes.unexpectedEnds.join('\n'));
} finally {
  await nodes.destroy();
}

/** Sends a message to each of the first `groups` groups, and sets the timer `name`. */
async function send(groups: number, name: string, dueOf: (number: number) => number): Promise<void> {
  const calls: Promise<unknown>[] = [];
  for (let first = 0; first < groups; first += MESSAGES_PER_CALL) {
    const messages = Array.from({ length: MESSAGES_PER_CALL }, (_, at) => ({
      group: `order-${first + at}`,
      value: 'created',
      timers: { [name]: { at: dueOf(first + at), value: VALUE } },
    }));
    if (calls.push(producer.send(TOPIC, messages)) >= CALLS_AT_ONCE) await calls.shift();
  }
  await Promise.all(calls);
}

/** Measures the time until all nodes are ready, and all partitions list their timers. */
async function restartOneNode(): Promise<void> {
  await nodes.kill(nodes.node(1));
  const start = Date.now();
  await nodes.startAll();
  const { total } = await admin.timers.list(TOPIC);
  console.log(`restart after a kill of one node: ${secondsSince(start)}, ${total} timers`);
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
  console.log(`lateness at ${FIRING_PER_SECOND} a second: ${spreadOf(late)}`);
}
