/**
 * `npm run costs:growth -- [NAME] [PROGRAM]`: counts the bytes of two costs that must not grow
 * faster than the work. NAME chooses the cases whose name contains it. PROGRAM is another build of
 * `seriatim-node`. It needs Linux, because it reads /proc.
 */
import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { OrderedProducer, RejectMessage, SubscriptionAdmin } from '@seriatim/client';
import { ProcessCluster } from '../support/process-cluster.ts';
import { readBy, storedBy } from './cost.ts';

const KIB = 1024;
const MESSAGES_PER_CALL = 1_000;
const CALLS_AT_ONCE = 8;
/** Segments and images are written within this time after the last message. */
const SETTLE_MILLISECONDS = 1_500;
const LOOK_MILLISECONDS = 20;
/** A step that has no common divisor with the numbers of groups, so it visits each group. */
const STRIDE = 7_919;
const [TOPIC, SUBSCRIPTION] = ['growth', 'all'];
const [chosen = '', program] = process.argv.slice(2);

const CASES: Readonly<Record<string, (nodes: ProcessCluster) => Promise<void>>> = {
  'images with 100,000 groups': (nodes) => images(nodes, 100_000),
  'images with 1,000,000 groups': (nodes) => images(nodes, 1_000_000),
  'retry of 1,000 parked groups': (nodes) => retry(nodes, 1_000, 20),
};

for (const [name, measure] of Object.entries(CASES)) {
  if (!name.includes(chosen)) continue;
  console.log(name);
  const nodes = await ProcessCluster.start({
    // A busy machine must not cause elections.
    settings: { raft: { electionTimeoutMilliseconds: 5_000 } },
    ...(program === undefined ? {} : { program }),
  });
  try {
    await nodes.admin.createTopic({ name: TOPIC, groupsMax: 2_000_000 });
    await measure(nodes);
  } finally {
    await nodes.destroy();
  }
}

/** Creates the groups, then sends more than the journal holds, and then restarts a node. */
async function images(nodes: ProcessCluster, groups: number): Promise<void> {
  // The names are as long as a UUID.
  const nameOf = (number: number): string => String(number).padStart(36, 'group-');
  await countImages(nodes, 'new groups', () => fill(nodes, groups, 100, nameOf));
  await countImages(nodes, 'afterwards', () =>
    fill(nodes, 600_000, KIB, (number) => nameOf((number * STRIDE) % 10_000)),
  );
  await nodes.kill(nodes.node(1));
  const start = performance.now();
  await nodes.startAll();
  console.log(`  restart     ${((performance.now() - start) / 1_000).toFixed(1)} s`);
}

async function countImages(nodes: ProcessCluster, phase: string, work: () => Promise<void>): Promise<void> {
  const { pid = 0 } = nodes.node(1);
  const earlier = sizesIn(nodes, 'images');
  const [logBefore, storedBefore] = [logBytes(nodes), storedBy(pid)];
  const written = new Map<string, number>();
  // An image stays until the shard's next one is complete, which takes much longer than a look.
  const looks = setInterval(() => {
    for (const [name, bytes] of sizesIn(nodes, 'images'))
      if (name.endsWith('.image') && !earlier.has(name)) written.set(name, bytes);
  }, LOOK_MILLISECONDS);
  await work().finally(() => clearInterval(looks));
  const [bytes, log, stored] = [total(written), logBytes(nodes) - logBefore, storedBy(pid) - storedBefore];
  const part = (whole: number): string => `${((100 * bytes) / whole).toFixed(0)} % of ${megabytes(whole)}`;
  console.log(`  ${phase}  ${megabytes(bytes)} of images: ${part(stored)} written, ${part(log)} of log`);
}

/** Parks every tenth group, and then retries these one by one, as `group resolve --all` does. */
async function retry(nodes: ProcessCluster, parked: number, messagesEach: number): Promise<void> {
  const admin = new SubscriptionAdmin({ cluster: nodes.cluster });
  await admin.create({ topic: TOPIC, name: SUBSCRIPTION });
  const groups = 10 * parked;
  await fill(nodes, groups * messagesEach, KIB, (number) => String((number * STRIDE) % groups));
  await consume(nodes, (groups - parked) * messagesEach, (group) => group.endsWith('0'));
  await sleep(SETTLE_MILLISECONDS);
  const pids = nodes.nodes.map(({ pid = 0 }) => pid);
  const [before, start] = [readBy(pids), performance.now()];
  const retryAll = async (): Promise<void> => {
    const names: string[] = [];
    for await (const { group } of admin.parkedGroups(TOPIC, SUBSCRIPTION)) names.push(group);
    for (const name of names) await admin.resolveGroup(TOPIC, SUBSCRIPTION, name, { type: 'retry' });
  };
  await Promise.all([consume(nodes, parked * messagesEach, () => false), retryAll()]);
  const [read, log, seconds] = [readBy(pids) - before, logBytes(nodes), (performance.now() - start) / 1_000];
  const times = `${(read / log).toFixed(2)} times the log of ${megabytes(log)}`;
  console.log(`  ${megabytes(read)} read in ${seconds.toFixed(1)} s: ${times}`);
}

async function fill(
  { cluster }: ProcessCluster,
  count: number,
  bytes: number,
  groupOf: (number: number) => string,
): Promise<void> {
  const producer = new OrderedProducer({ cluster, timeoutMilliseconds: 300_000 });
  const value = randomBytes(bytes);
  const calls: Promise<unknown>[] = [];
  for (let from = 0; from < count; from += MESSAGES_PER_CALL) {
    const messages = Array.from({ length: MESSAGES_PER_CALL }, (_, at) => ({
      group: groupOf(from + at),
      value,
    }));
    calls.push(producer.send(TOPIC, messages));
    if (calls.length >= CALLS_AT_ONCE) await calls.shift();
  }
  await Promise.all(calls);
  await sleep(SETTLE_MILLISECONDS);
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

/** The sizes of the files in a folder of the first node, by their paths. */
function sizesIn(nodes: ProcessCluster, folder: string): Map<string, number> {
  const root = join(nodes.node(1).directory, folder);
  const sizeOf = (path: string): number => statSync(join(root, path), { throwIfNoEntry: false })?.size ?? 0;
  const sizes = readdirSync(root, { recursive: true, encoding: 'utf8' }).map(
    (path) => [path, sizeOf(path)] as const,
  );
  return new Map(sizes.filter(([, bytes]) => bytes > 0));
}

function logBytes(nodes: ProcessCluster): number {
  return total(sizesIn(nodes, 'segments'));
}

function total(sizes: ReadonlyMap<string, number>): number {
  return [...sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
}

function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(0)} MB`;
}
