/**
 * The cost model. It measures loads that differ in one thing only, such as the number of runs. The
 * difference is the cost of that thing.
 */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { OrderedProducer } from '@seriatim/client';
import { nodeFileSystem } from '@seriatim/storage';
import { beyond, type Cost, costOf, usedBy } from '../../test/support/cost.ts';
import type { ProcessCluster } from '../../test/support/process-cluster.ts';
import { median } from '../support/statistics.ts';

const PARTITIONS = 8;
const IDLE_PARTITIONS = 1_000;
const MESSAGES_PER_CALL = 8_192;
const WARM_UP_ROUNDS = 2;
const ROUNDS = 3;
const FRAME_BYTES = 512;
const FRAMES_PER_FILE = 8_192;

/** Does some work, and returns how many units of it. */
type Step = () => Promise<number>;

/** Measures each kind of work on a new cluster. Returns the costs by the name of the unit. */
export async function measureCosts(
  cluster: ProcessCluster,
  roundMilliseconds: number,
): Promise<Readonly<Record<string, Cost>>> {
  const nodes = cluster.nodes.map(({ pid = 0 }) => pid);
  const producer = new OrderedProducer({ cluster: cluster.cluster });
  const create = (name: string, partitions: number, replicas: number): Promise<unknown> =>
    cluster.admin.topics.create({ name, partitions, replicas });
  const sending = (topic: string, count: number, groups: number, size: number): Promise<Cost> => {
    const messages = Array.from({ length: count }, (_, index) => ({
      group: `group-${String(index % groups).padStart(10, '0')}`,
      value: randomBytes(size),
    }));
    const step: Step = async () => (await producer.sendOrderedMessages(topic, messages)).length;
    return perUnit([process.pid, ...nodes], roundMilliseconds, step);
  };
  const idling = (): Promise<Cost> =>
    perUnit(nodes, 0, () => pause(roundMilliseconds, roundMilliseconds / 1_000));
  await create('three', PARTITIONS, 3);
  await create('one', PARTITIONS, 1);
  const flush = await flushCost(cluster.directory, roundMilliseconds);
  const replicated = await sending('three', 1, 1, 100);
  const single = await sending('one', 1, 1, 100);
  const shortRuns = await sending('three', MESSAGES_PER_CALL, MESSAGES_PER_CALL, 100);
  const longRuns = await sending('three', MESSAGES_PER_CALL, PARTITIONS, 100);
  const large = await sending('three', MESSAGES_PER_CALL, PARTITIONS, 100 + 1_024);
  await producer.close();
  const idle = await idling();
  await create('idle', IDLE_PARTITIONS, 3);
  await cluster.ready();
  return {
    'a message of 100 bytes': longRuns,
    'a further KiB in a message': beyond(large, longRuns),
    'a run': beyond(shortRuns, longRuns),
    'a flush': flush,
    'a request, without its flush': beyond(single, flush),
    'replicating that request': beyond(replicated, single),
    'an idle node, per second': costOf((name) => idle[name] / nodes.length),
    'an idle partition, per second': beyond(await idling(), idle, IDLE_PARTITIONS),
  };
}

/** The cost of a durable write like the journal's smallest one. */
async function flushCost(directory: string, roundMilliseconds: number): Promise<Cost> {
  const files = nodeFileSystem();
  const path = join(directory, 'flushes');
  await (await files.create(path)).close();
  const file = await files.open(path, 'durable');
  const frame = [Buffer.alloc(FRAME_BYTES, 1)];
  let frames = 0;
  const step: Step = () => file.write((frames++ % FRAMES_PER_FILE) * FRAME_BYTES, frame).then(() => 1);
  try {
    await file.preallocate(FRAME_BYTES * FRAMES_PER_FILE);
    return await perUnit([process.pid], roundMilliseconds, step);
  } finally {
    await file.close();
  }
}

/** Repeats `step` in rounds. Returns the median cost of one unit. */
async function perUnit(pids: readonly number[], roundMilliseconds: number, step: Step): Promise<Cost> {
  const rounds: Cost[] = [];
  while (rounds.length < WARM_UP_ROUNDS + ROUNDS) {
    const before = usedBy(pids);
    const end = performance.now() + roundMilliseconds;
    let units = await step();
    while (performance.now() < end) units += await step();
    rounds.push(beyond(usedBy(pids), before, units));
  }
  const measured = rounds.slice(WARM_UP_ROUNDS);
  return costOf((name) => median(measured.map((cost) => cost[name])));
}
