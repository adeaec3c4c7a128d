/**
 * `npm run bench -- one-address [rates | unread]`: the speed of the relay and of `Work`, and the
 * effect of streams that nobody reads. The cases take turns, so that noise affects all alike.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, credentials, type ServiceError, status } from '@grpc/grpc-js';
import { Cluster } from '@seriatim/client';
import { CONSUME_CREDIT_BYTES_MAX, encodeConsumeRequest, METHODS } from '@seriatim/protocol';
import { freePorts } from '../test/support/free-ports.ts';
import { answerTasks, openWork } from '../test/support/plain-worker.ts';
import { ProcessCluster } from '../test/support/process-cluster.ts';
import { SteadyLoad } from '../test/support/steady-load.ts';
import { median } from './support/statistics.ts';
import { randomValues } from './support/values.ts';

const ROUNDS = 5;
const CONCURRENCY = 256;
const UNREAD_STREAMS = 4;
const KILLS = 4;

/** The messages of the groups take turns in the log. */
interface Backlog {
  readonly topic: string;
  readonly messages: number;
  readonly groups: number;
  readonly bytes: number;
}

const BACKLOGS: readonly Backlog[] = [
  { topic: 'short-groups', messages: 100_000, groups: 100_000, bytes: 100 },
  { topic: 'long-groups', messages: 200_000, groups: 1_000, bytes: 100 },
];
const LARGE: Backlog = { topic: 'large', messages: 50_000, groups: 10_000, bytes: 10_240 };

/** Consumes the backlog, and resolves when all of it is acknowledged. */
type Drain = (nodes: ProcessCluster, backlog: Backlog) => Promise<void>;

async function fill(nodes: ProcessCluster, { topic, messages, groups, bytes }: Backlog): Promise<void> {
  await nodes.admin.topics.create({ name: topic, partitions: 8 });
  const producer = nodes.cluster.producer();
  const value = randomValues(bytes);
  for (let sent = 0; sent < messages; sent += 1_000) {
    const batch = Array.from({ length: 1_000 }, (_, at) => ({
      group: `g-${(sent + at) % groups}`,
      value: value(),
    }));
    await producer.send(topic, batch);
  }
  await producer.close();
}

const run: Drain = async (nodes, { topic, messages }) => {
  const cluster = new Cluster({ endpoints: nodes.endpoints.slice(0, 1) });
  const consumer = cluster.consumer({ topic, subscription: 's' });
  consumer.events.on('connected', () => {});
  let left = messages;
  await consumer.run(() => void (--left === 0 && consumer.close()), { concurrency: CONCURRENCY });
  await consumer.close();
  cluster.close();
};

const work =
  (messagesPerTask: number): Drain =>
  async (nodes, { topic, messages }) => {
    const open = { topic, subscription: 's', concurrency: CONCURRENCY, messagesPerTask };
    const stream = openWork(nodes.endpoints[0] ?? '', open);
    let left = messages;
    answerTasks(stream, (task) => {
      left -= task.messages.length;
      if (left === 0) stream.write({ stop: true });
    });
    await once(stream, 'end');
  };

async function measureRates(direct: ProcessCluster, hidden: ProcessCluster, backlog: Backlog): Promise<void> {
  const { topic, messages } = backlog;
  for (const nodes of [direct, hidden]) await fill(nodes, backlog);
  const cases = [
    { name: '`run`, direct', nodes: direct, drain: run },
    { name: '`run`, through one node', nodes: hidden, drain: run },
    { name: '`Work`, 1 message in a task', nodes: direct, drain: work(1) },
    { name: '`Work`, up to 100 in a task', nodes: direct, drain: work(100) },
  ].map((one) => ({ ...one, rates: [] as number[] }));
  // Round 0 is the warm-up.
  for (let round = 0; round <= ROUNDS; round++) {
    for (const { nodes, drain, rates } of round % 2 === 0 ? cases : cases.toReversed()) {
      await nodes.cluster.admin.subscriptions.create({ topic, name: 's', start: 'earliest' });
      const start = performance.now();
      await drain(nodes, backlog);
      if (round > 0) rates.push((messages * 1_000) / (performance.now() - start));
      await nodes.cluster.admin.subscriptions.delete(topic, 's');
    }
  }
  for (const { name, rates } of cases) {
    const ratios = rates.map((rate, round) => rate / (cases[0]?.rates[round] ?? 0));
    const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
    console.log(
      `${topic}, ${name}: ${median(rates).toFixed(0)} messages/s, ${median(ratios).toFixed(2)} (${range})`,
    );
  }
}

/** Opens a stream at node 1 that asks for all messages and reads none. */
type OpenUnread = (endpoint: string, subscription: string, at: number) => { cancel(): void };

const unreadWork: OpenUnread = (endpoint, subscription) =>
  openWork(endpoint, { topic: LARGE.topic, subscription, concurrency: 1_024, messagesPerTask: 1_024 });

const unreadRelayed: OpenUnread = (endpoint, subscription, at) => {
  const client = new Client(endpoint, credentials.createInsecure(), { 'grpc.use_local_subchannel_pool': 1 });
  const call = client.makeBidiStreamRequest(METHODS.Consume.path, encodeConsumeRequest, (bytes) => bytes);
  const session = { consumer: 'unread', session: `unread-${at}`, node: 2 + (at % 2) };
  const credit = { creditMessages: 60_000, creditBytes: CONSUME_CREDIT_BYTES_MAX };
  call.write({ open: { topic: LARGE.topic, subscription, ...session }, ...credit });
  return call.on('error', (error: ServiceError) => {
    client.close();
    if (error.code === status.INVALID_ARGUMENT) throw error;
  });
};

const residentMib = ({ nodes }: ProcessCluster): string =>
  nodes
    .map(({ pid }) => /VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])
    .map((kib) => Math.round(Number(kib) / 1024))
    .join(', ');

/** The longest wait of a send while node 2 or 3 is killed, and others take its partitions. */
async function pauseOfKill(nodes: ProcessCluster): Promise<number> {
  let victim: number | undefined;
  while (victim === undefined) {
    await sleep(500);
    const { partitions } = await nodes.admin.topics.get('small');
    victim = partitions.find(({ leader }) => leader > 1)?.leader;
  }
  const producer = nodes.cluster.producer();
  const load = new SteadyLoad(producer, 'small', 500);
  await sleep(1_000);
  await nodes.kill(nodes.node(victim));
  await sleep(2_000);
  const { failures } = await load.stop();
  if (failures.length > 0) throw new Error(failures[0]);
  await producer.close();
  await nodes.startAll();
  return Math.round(Math.max(...load.latencies));
}

async function measureUnread(nodes: ProcessCluster): Promise<void> {
  await nodes.admin.topics.create({ name: 'small', partitions: 8 });
  await fill(nodes, LARGE);
  const cases = [
    { name: 'no streams', open: null },
    { name: 'unread relayed streams', open: unreadRelayed },
    { name: 'unread Work streams', open: unreadWork },
  ].map((one) => ({ ...one, pauses: [] as number[] }));
  for (let round = 0; round < KILLS; round++) {
    for (const [index, { name, open, pauses }] of cases.entries()) {
      const subscription = `s-${round}-${index}`;
      await nodes.cluster.admin.subscriptions.create({
        topic: LARGE.topic,
        name: subscription,
        start: 'earliest',
      });
      const memory = [residentMib(nodes)];
      const streams = Array.from({ length: UNREAD_STREAMS }, (_, at) =>
        open?.(nodes.endpoints[0] ?? '', subscription, at),
      );
      // The leaders first fill the streams.
      for (let look = 0; look < (round === 0 && open !== null ? 3 : 1); look++) {
        await sleep(4_000);
        memory.push(residentMib(nodes));
      }
      if (round === 0) console.log(`${name}: MiB resident, every 4 s: ${memory.join(' | ')}`);
      pauses.push(await pauseOfKill(nodes));
      for (const stream of streams) stream?.cancel();
    }
  }
  for (const { name, pauses } of cases)
    console.log(`${name}: a pause of ${median(pauses)} ms after a kill (${pauses.join(', ')})`);
}

const [only] = process.argv.slice(2);
// The fail-over needs a leader on node 2 or 3.
const settings = { spreadLeaders: true };
const direct = await ProcessCluster.start({ settings });
try {
  if (only !== 'unread') {
    const hidden = await ProcessCluster.start({ settings, advertised: await freePorts(3) });
    try {
      for (const backlog of BACKLOGS) await measureRates(direct, hidden, backlog);
    } finally {
      await hidden.destroy();
    }
  }
  if (only !== 'rates') await measureUnread(direct);
} finally {
  await direct.destroy();
}
