/**
 * Records that are damaged on the disk of their partition's leader: read from another replica at
 * once, and restored from it.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Consumer, OrderedProducer, Reader } from '@seriatim/client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { subscribe } from '../../../support/subscriptions.ts';

const topic = 'orders';
/** More than the newest messages that a partition keeps in memory. */
const messageCount = 4_000;
const groupCount = 20;
/** Compression leaves about a tenth of it. */
const contentOf = (message: number): string =>
  createHash('sha512').update(`${message}`).digest('hex').padEnd(1_000, '.');

let cluster: ProcessCluster;
const expected = Array.from({ length: messageCount }, (_, message) => contentOf(message));

beforeAll(async () => {
  const storage = { segmentBytes: 256 * 1024, imageAfterBytes: 512 * 1024, scrubIntervalMilliseconds: 1_000 };
  cluster = await ProcessCluster.start({ settings: { storage } });
  await cluster.admin.topics.create({ name: topic, partitions: 1, replicas: 3, compress: 1 });
  const producer = new OrderedProducer({ cluster: cluster.cluster });
  const messages = expected.map((value, message) => ({ group: `g${message % groupCount}`, value }));
  await producer.sendOrderedMessages(topic, messages);
  await producer.close();
});

afterAll(async () => {
  await cluster?.destroy();
});

/** Closed segments of the partition on the node that leads it, from the oldest on. */
async function closedSegments(): Promise<string[]> {
  const leader = await cluster.leaderOf(topic, 0);
  const root = join(leader.directory, 'segments');
  const [shard = ''] = readdirSync(root).filter((name) => name !== '1');
  const files = readdirSync(join(root, shard));
  return files
    .filter((name) => name.endsWith('.segment') && files.includes(name.replace('.segment', '.index')))
    .map((name) => join(root, shard, name));
}

async function read(group?: string): Promise<string[]> {
  const reader = new Reader({ cluster: cluster.cluster });
  const values: string[] = [];
  for await (const { value } of reader.read({ topic, ...(group && { group }), untilEnd: true }))
    values.push(value.toString());
  return values;
}

async function metric(name: string): Promise<number> {
  const text = await (await cluster.http(await cluster.leaderOf(topic, 0), '/metrics')).text();
  return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1]);
}

const sorted = (values: readonly string[]): string[] => [...values].sort();

it('serves what is damaged to readers, and restores the files while it runs', async () => {
  // The leader writes its files later than it acknowledges the messages.
  await until('closed segments', 10_000, async () => (await closedSegments()).length > 5);
  const files = await closedSegments();
  const sound = files.map((path) => readFileSync(path));
  // A closed segment is shorter than `segmentBytes` only if its entries are compressed.
  for (const { length } of sound) expect(length).toBeLessThan(256 * 1024);
  for (const [i, path] of files.entries()) {
    const bytes = Buffer.from(sound[i] ?? []);
    bytes[1_000 * (i + 1)] = (bytes[1_000 * (i + 1)] ?? 0) ^ 1;
    if (i % 3 === 2) rmSync(path);
    else writeFileSync(path, bytes);
  }
  expect(sorted(await read('g7'))).toEqual(
    sorted(expected.filter((_, message) => message % groupCount === 7)),
  );
  expect(sorted(await read())).toEqual(sorted(expected));
  // Readers find the newest messages in memory: their files are left to the scrub.
  await until('the files are restored', 20_000, async () => {
    return (await metric('seriatim_repaired_segments_total')) >= files.length;
  });
  for (const [i, path] of files.entries())
    expect(readFileSync(path).equals(sound[i] ?? Buffer.of())).toBe(true);
});

it('delivers what is damaged to consumers', async () => {
  await subscribe(cluster.endpoints[0] ?? '', topic, 'billing');
  for (const path of await closedSegments()) rmSync(path);
  const consumer = new Consumer(cluster.cluster, { topic, subscription: 'billing' });
  const handled: string[] = [];
  await consumer.run(({ value }) => {
    handled.push(value.toString());
    if (handled.length === messageCount) void consumer.close();
  });
  expect(sorted(handled)).toEqual(sorted(expected));
});
