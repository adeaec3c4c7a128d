/**
 * `npm run bench -- followers [--followers N] [--seconds N]`: measures the nodes' CPU for a send
 * without and with idle followers of its partition, and how soon a follower sees its message. It
 * needs Linux.
 */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Cluster } from '@seriatim/client';
import { cpuMicrosOf } from '../test/support/cost.ts';
import { ProcessCluster } from '../test/support/process-cluster.ts';
import { spreadOf } from './support/statistics.ts';

const TOPIC = 'chat';
const ROUNDS = 2;
/** A steady pace, so that the nodes' own background work counts equally in both cases. */
const SENDS_PER_SECOND = 200;
const WARM_UP_SENDS = 3_000;
const LATENCY_SENDS = 200;
const SETTLE_MILLISECONDS = 2_000;
const OPEN_MILLISECONDS = 120_000;

const { values } = parseArgs({
  options: {
    followers: { type: 'string', default: '10000' },
    // A node renews its call for changes after 10 s.
    seconds: { type: 'string', default: '20' },
  },
});
const [count, seconds] = [Number(values.followers), Number(values.seconds)];
if (!(Number.isInteger(count) && count > 0 && seconds > 0))
  throw new Error('--followers and --seconds take positive numbers');
const groups = Array.from({ length: count }, (_, at) => `room-${at}`);
const nodes = await ProcessCluster.start();
const producer = nodes.cluster.producer();
const sendBusy = () => producer.send(TOPIC, { group: 'busy', value: 'x' });
let onMessage = (_group: string): void => {};

try {
  await nodes.admin.topics.create({ name: TOPIC, partitions: 1 });
  for (let first = 0; first < count; first += 1_000) {
    const messages = groups.slice(first, first + 1_000).map((group) => ({ group, value: 'x' }));
    await producer.send(TOPIC, messages);
  }
  for (let left = WARM_UP_SENDS; left > 0; left--) await sendBusy();
  let [alone, followed] = [0, 0];
  const latencies: number[] = [];
  for (let round = 1; round <= ROUNDS; round++) {
    const without = await cpuPerSend();
    const stop = await follow();
    const beside = await cpuPerSend();
    latencies.push(...(await measureLatencies()));
    stop();
    console.log(
      `round ${round}: a send takes ${without} µs of CPU, and ${beside} µs with ${count} followers`,
    );
    alone += without;
    followed += beside;
  }
  console.log(`CPU of a send with idle followers: ${(followed / alone).toFixed(2)} times`);
  console.log(`from the call of send until the follower has the message: ${spreadOf(latencies)}`);
  if (nodes.unexpectedEnds.length > 0) throw new Error(nodes.unexpectedEnds.join('\n'));
} finally {
  await nodes.destroy();
}

/** Microseconds of all three nodes together. */
async function cpuPerSend(): Promise<number> {
  await sleep(SETTLE_MILLISECONDS);
  const cpu = (): number => nodes.nodes.reduce((sum, { pid = 0 }) => sum + cpuMicrosOf(pid), 0);
  const [before, start] = [cpu(), performance.now()];
  const sends = Math.ceil(seconds * SENDS_PER_SECOND);
  for (let sent = 1; sent <= sends; sent++) {
    await sendBusy();
    const early = start + (1_000 * sent) / SENDS_PER_SECOND - performance.now();
    if (early > 0) await sleep(early);
  }
  return Math.round((cpu() - before) / sends);
}

/** Follows each group, through all nodes. Resolves with a function that stops the followers. */
async function follow(): Promise<() => void> {
  const gateway = new Cluster({ endpoints: nodes.endpoints });
  const stopped = new AbortController();
  const { signal } = stopped;
  setMaxListeners(0, signal);
  const reader = gateway.reader();
  const start = performance.now();
  const open = (group: string): Promise<void> =>
    new Promise((resolve, reject) => {
      const read = async (): Promise<void> => {
        for await (const _ of reader.read({ topic: TOPIC, group, signal, timeout: OPEN_MILLISECONDS })) {
          resolve();
          onMessage(group);
        }
      };
      read().catch((error: unknown) => {
        if (!signal.aborted) nodes.unexpectedEnds.push(`the follower of ${group} failed: ${error}`);
        reject(error);
      });
    });
  await Promise.all(groups.map(open));
  console.log(`${count} followers were open after ${((performance.now() - start) / 1_000).toFixed(1)} s`);
  return () => {
    gateway.close();
    stopped.abort();
  };
}

async function measureLatencies(): Promise<number[]> {
  const latencies: number[] = [];
  for (let sent = 0; sent < LATENCY_SENDS; sent++) {
    const group = groups[Math.floor((sent * count) / LATENCY_SENDS)] as string;
    const start = performance.now();
    const seen = new Promise<number>((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error(`the follower of ${group} got nothing`)), 30_000);
      onMessage = (from) => {
        if (from !== group) return;
        clearTimeout(timer);
        resolve(performance.now() - start);
      };
    });
    const [latency] = await Promise.all([seen, producer.send(TOPIC, { group, value: 'y' })]);
    latencies.push(latency);
  }
  return latencies;
}
