/** A topic without retention, whose groups sleep after 3 s. Each test needs the ones before it. */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';

const TOPIC = 'orders';
const GROUPS = Array.from({ length: 5_000 }, (_, number) => `order-${number}`);
const MESSAGES = GROUPS.map((group) => ({ group, value: 'x' }));
let nodes: ProcessCluster;
let partitions: number[];

beforeAll(async () => {
  // With so few groups, only a node that starts from an image stores its index.
  nodes = await ProcessCluster.start({ settings: { storage: { imageAfterBytes: 65_536 } } });
  await nodes.admin.topics.create({
    name: TOPIC,
    partitions: 2,
    groupTtl: '3s',
    cleanupInterval: '1s',
  });
});
afterAll(() => nodes.destroy());

const producer = () => nodes.cluster.producer({ timeout: 120_000 });

async function untilAllSleep(): Promise<void> {
  for (const node of nodes.nodes) {
    const sums = async (): Promise<number[]> => {
      const text = await (await nodes.http(node, '/metrics')).text();
      return ['total_mapped_groups', 'sleeping_groups'].map((name) =>
        [...text.matchAll(new RegExp(`^seriatim_${name}\\S* (\\d+)`, 'gm'))].reduce(
          (sum, [, value]) => sum + Number(value),
          0,
        ),
      );
    };
    await expect.poll(sums, { interval: 250, timeout: 60_000 }).toEqual([0, GROUPS.length]);
  }
}

it('takes all routes out of memory, and still shows each group', async () => {
  partitions = (await producer().send(TOPIC, MESSAGES)).map(({ partition }) => partition);
  await untilAllSleep();
  const listed = [];
  for await (const { group, asleep } of nodes.admin.routes.list({ topic: TOPIC }))
    if (asleep) listed.push(group);
  expect(listed.sort()).toEqual(GROUPS.toSorted());
  expect(await nodes.admin.routes.get(TOPIC, 'order-7')).toMatchObject({
    asleep: true,
    lastSequence: 1,
    partition: partitions[7],
  });
});

it('continues each group in its partition, after all nodes were killed', async () => {
  await nodes.killAll();
  await nodes.startAll();
  const receipts = await producer().send(TOPIC, MESSAGES);
  expect(receipts.filter(({ sequence }) => sequence !== 2)).toEqual([]);
  expect(receipts.map(({ partition }) => partition)).toEqual(partitions);
  await untilAllSleep();
});

it('moves a sleeping group, and reads it from both partitions', async () => {
  const partition = 1 - (partitions[7] ?? 0);
  await nodes.admin.routes.move(TOPIC, ['order-7'], partition);
  await untilAllSleep();
  expect(await producer().send(TOPIC, { group: 'order-7', value: 'x' })).toMatchObject({
    partition,
    sequence: 3,
  });
  await untilAllSleep();
  for (const [group, expected] of [
    ['order-7', [1, 2, 3]],
    ['order-8', [1, 2]],
  ] as const) {
    const sequences = [];
    for await (const { sequence } of nodes.cluster.reader().read({ topic: TOPIC, group, untilEnd: true }))
      sequences.push(sequence);
    expect(sequences).toEqual(expected);
  }
});

it('gives a new subscription all messages in order', async () => {
  await nodes.cluster.admin.subscriptions.create({ topic: TOPIC, name: 'all', start: 'earliest' });
  const last = new Map<string, number>();
  let left = 2 * GROUPS.length + 1;
  for await (const message of nodes.cluster.consumer({ topic: TOPIC, subscription: 'all' })) {
    const next = (last.get(message.group) ?? 0) + 1;
    expect(message.sequence).toBeLessThanOrEqual(next);
    message.ack();
    if (message.sequence < next) continue;
    last.set(message.group, next);
    if (--left === 0) break;
  }
  expect(left).toBe(0);
  await nodes.cluster.admin.subscriptions.delete(TOPIC, 'all');
});

it('opens the index in Level with the program of the installed package', async () => {
  // This is several times the size of an image, so each partition writes one.
  for (let left = 3; left > 0; left--)
    await producer().send(
      TOPIC,
      GROUPS.map((group) => ({ group, value: 'x'.repeat(1_000) })),
    );
  await untilAllSleep();
  const node = nodes.node(1);
  await nodes.stop(node);
  rmSync(join(node.directory, 'group-index'), { recursive: true, force: true });
  await nodes.startAll();
  await expect.poll(() => readdirSync(join(node.directory, 'group-index'))).toContain('CURRENT');
  expect(readFileSync(node.logFile, 'utf8')).not.toContain('is built again');
});
