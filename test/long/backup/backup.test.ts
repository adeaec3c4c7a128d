/** Backs a secured cluster up, damages the backup, and restores it. The tests run in order. */
import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  cpSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { createBackup, verifyBackup } from '@seriatim/broker';
import { type Cluster, type ConsumedMessage, OrderedProducer, RejectMessage } from '@seriatim/client';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import type { PartitionCopy } from '../../../packages/broker/src/backup/backup-directory.ts';
import { openBackup } from '../../../packages/broker/src/backup/open-backup.ts';
import { writeSingleBackup } from '../../../packages/broker/test/backup/earlier/single-backup.ts';
import { until } from '../../../scripts/lib/node-process.mjs';
import { seriatim } from '../../support/command.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { watchRepeats } from '../../support/repeats.ts';
import { checksums, messagesOf, newCluster, sourceOf } from '../../support/restored-cluster.ts';
import { TestSecurity } from '../../support/test-security.ts';

const GROUPS = Array.from({ length: 20 }, (_, at) => `g${at}`);
const VALUE_BYTES = 1_000;
/** Compression removes it. Otherwise a wave would exceed the limit of the first test. */
const PADDING = Buffer.alloc(VALUE_BYTES);
const SMALL = 64 * 1024;
let security: TestSecurity;
let origin: ProcessCluster;
let backup: string;
let copies = 0;

/** Sends a message to each group, `waves` times. */
async function send(cluster: Cluster, topic: string, waves: number): Promise<void> {
  const producer = new OrderedProducer({ cluster });
  for (let wave = 0; wave < waves; wave++) {
    await producer.sendOrderedMessages(
      topic,
      GROUPS.map((group) => ({ group, value: Buffer.concat([randomBytes(VALUE_BYTES), PADDING]) })),
    );
  }
  await producer.close();
}

/**
 * Handles the topic `orders`, and rejects the messages of the group `g0`. Expects `count` different
 * messages. The leaders say when the work is done, because a rejection that is on its way during a
 * change of leader is lost, and its message comes again.
 */
async function consume(
  cluster: Cluster,
  subscription: 'parks' | 'skips',
  count: number,
): Promise<ConsumedMessage[]> {
  const { subscriptions } = cluster.admin;
  const consumer = cluster.consumer({ topic: 'orders', subscription });
  consumer.events.on('failed', () => {});
  const handled: ConsumedMessage[] = [];
  const isRepeat = watchRepeats(consumer);
  let deliveries = 0;
  const running = consumer.run((message) => {
    deliveries++;
    if (!isRepeat(message)) handled.push(message);
    if (message.group === 'g0') throw new RejectMessage('poison');
  });
  const done = until(`the end of ${subscription}`, 60_000, async () => {
    // A leader also counts settlements that are not durable yet.
    const flushed = deliveries;
    await consumer.flush();
    const { partitions, groups } = await subscriptions.get('orders', subscription);
    if (deliveries > flushed) return false;
    expect(groups).toMatchObject(subscription === 'parks' ? [{ group: 'g0', state: 'parked' }] : []);
    const unsettled = partitions.reduce((sum, partition) => sum + partition.unsettled, 0);
    return partitions.every(({ code }) => code === '') && unsettled === (groups[0]?.unsettled ?? 0);
  });
  await Promise.all([running, done.finally(() => consumer.stop())]);
  expect(handled.length).toBe(count);
  return handled;
}

async function create(): Promise<{ readonly transferredBytes: number }> {
  vi.stubEnv('SERIATIM_TOKEN', security.admin.token).stubEnv(
    'SERIATIM_TLS_AUTHORITY',
    security.tls.authorityFile,
  );
  const { code, stdout, stderr } = await seriatim(
    origin.endpoints.slice(0, 1),
    'backup',
    'create',
    backup,
    '--json',
  );
  vi.unstubAllEnvs();
  expect(code, stderr).toBe(0);
  return JSON.parse(stdout);
}

/** A copy of the backup, and the paths of some of its files. They belong to the topic `orders`. */
async function copyOfBackup() {
  const path = `${backup}-${++copies}`;
  cpSync(backup, path, { recursive: true });
  const {
    meta,
    partitions: [first],
  } = (await openBackup(path)).manifest;
  const file = (one?: { readonly name: string }): string => join(path, 'shards', one?.name ?? '');
  return {
    path,
    manifest: join(path, 'history', `${(await openBackup(path)).entry.run}.manifest`),
    meta: file(meta),
    image: file(first?.image),
    segment: file(first?.segments[0]),
  };
}

/** What verify says is wrong. */
const problemsOf = (path: string): Promise<string> =>
  verifyBackup(path).then(({ topics }) => topics.flatMap(({ problems }) => problems).join(), String);

function flip(file: string): void {
  const bytes = readFileSync(file);
  bytes.writeUInt8(bytes.readUInt8(bytes.length >> 1) ^ 1, bytes.length >> 1);
  writeFileSync(file, bytes);
}

beforeAll(async () => {
  security = await TestSecurity.create();
  const settings = {
    retentionCheckMilliseconds: 100,
    storage: { segmentBytes: SMALL, imageAfterBytes: SMALL },
  };
  origin = await ProcessCluster.start({ security, settings });
  backup = join(origin.directory, 'backup');
  const { admin, cluster } = origin;
  await admin.topics.create({ name: 'orders', partitions: 3, compress: 1 });
  for (const name of ['letters', 'empty', 'short', 'doomed'])
    await admin.topics.create({ name, partitions: 1, compress: 1 });
  const { subscriptions } = cluster.admin;
  await subscriptions.create({ topic: 'orders', name: 'parks' });
  await subscriptions.create({
    topic: 'orders',
    name: 'skips',
    poisonPolicy: 'skip',
    deadLetterTopic: 'letters',
  });
  await cluster.admin.identities.create({ name: 'shop', allow: ['produce:orders'] });
  await send(cluster, 'orders', 20);
  await admin.routes.move('orders', GROUPS.slice(10), 1);
  await consume(cluster, 'parks', 19 * 20 + 1);
  await consume(cluster, 'skips', 20 * 20);
  expect(await messagesOf(cluster, 'letters')).toHaveLength(20);
  // The logs get configurations, which name replicas that a restored cluster does not have.
  await origin.kill(origin.node(3));
  origin.node(3).wipe();
  await origin.startAll();
  await until('new replicas', 30_000, async () =>
    (await admin.operations.list()).every(({ endedMs }) => endedMs > 0),
  );
});
afterAll(async () => {
  await origin?.destroy();
  security?.destroy();
});

it('transfers only what is new, and keeps the earlier backup when a run breaks off', async () => {
  const waveBytes = GROUPS.length * VALUE_BYTES;
  expect((await create()).transferredBytes).toBeGreaterThan(20 * waveBytes);
  const [before, files] = [await verifyBackup(backup), readdirSync(join(backup, 'shards')).length];
  await send(origin.cluster, 'orders', 1);
  const breaking = sourceOf(origin.cluster, () => {
    if (readdirSync(join(backup, 'shards')).length > files) throw new Error('the link broke');
  });
  await expect(createBackup(breaking, backup)).rejects.toThrow('the link broke');
  expect(await verifyBackup(backup)).toEqual(before);
  expect((await create()).transferredBytes).toBeLessThan(2 * waveBytes);
  const verified = await seriatim([], 'backup', 'verify', backup);
  expect(verified).toMatchObject({ code: 0, stdout: expect.stringContaining('orders\t3\t2\t420\tsound') });
});

it('takes another cut when retention and a deletion overtake the copy', async () => {
  const { admin, cluster } = origin;
  await send(cluster, 'short', 5);
  let last = '';
  let cuts = 0;
  const source = sourceOf(cluster, async (name) => {
    if (last === 'TakeCut' && ++cuts === 1) {
      await admin.topics.delete('doomed');
      await admin.topics.alter('short', { retentionBytes: SMALL });
      await send(cluster, 'short', 30);
      await until('retention', 20_000, async () => (await messagesOf(cluster, 'short')).length < 200);
      await admin.topics.alter('short', { retentionBytes: 0 });
    }
    last = name;
  });
  expect((await createBackup(source, backup)).topics).toEqual(['orders', 'letters', 'empty', 'short']);
  expect([cuts, await problemsOf(backup)]).toEqual([2, '']);
});

it.each(['manifest', 'meta', 'image', 'segment'] as const)(
  'finds each kind of damage to the %s file',
  async (kind) => {
    const grow = (file: string) => appendFileSync(file, '\n');
    for (const damage of [flip, grow, rmSync, truncateSync, (file: string) => truncateSync(file, 20)]) {
      const copy = await copyOfBackup();
      damage(copy[kind]);
      expect(await problemsOf(copy.path)).toContain(copy[kind]);
    }
  },
);

it.each<[string, (copy: PartitionCopy) => PartitionCopy[], string]>([
  ['lacks a partition', () => [], 'lacks shard'],
  ['lacks the first segment', (copy) => [{ ...copy, segments: copy.segments.slice(1) }], 'lack entry 1'],
  ['lacks the last segment', (copy) => [{ ...copy, segments: copy.segments.slice(0, -1) }], 'lack entry'],
  ['names another index', (copy) => [{ ...copy, index: copy.index + 1 }], 'is at entry'],
])('finds a manifest that %s', async (_what, change, problem) => {
  const { directory, manifest } = await openBackup((await copyOfBackup()).path);
  const partitions = manifest.partitions.flatMap((copy, at) => (at === 0 ? change(copy) : copy));
  writeSingleBackup(directory.path, { ...manifest, partitions });
  expect(await problemsOf(directory.path)).toContain(problem);
});

it('restores nothing from a damaged backup, and replaces a damaged file', async () => {
  const { path, segment } = await copyOfBackup();
  flip(segment);
  const failure = { code: 1, stderr: expect.stringContaining(`${segment} has a wrong checksum`) };
  expect(await seriatim([], 'backup', 'verify', path)).toMatchObject(failure);
  const { nodes, restore } = await newCluster([1]);
  expect(await restore(1, path)).toMatchObject(failure);
  expect(readdirSync(nodes[0]?.directory ?? '')).toEqual(['lock']);
  const { repaired } = await createBackup(sourceOf(origin.cluster), path);
  expect(repaired).toEqual([expect.stringContaining(segment)]);
  expect(await problemsOf(path)).toBe('');
});

it.each<[string, (copy: PartitionCopy) => Partial<PartitionCopy>]>([
  ['more entries', ({ index }) => ({ index: index + 1_000 })],
  ['another last command', ({ probe }) => ({ probe: probe && { ...probe, hash: 'other' } })],
])('makes a full copy beside a backup that has %s than the cluster', async (_what, change) => {
  const { directory, manifest } = await openBackup((await copyOfBackup()).path);
  const changed = {
    ...manifest,
    partitions: manifest.partitions.map((copy) => ({ ...copy, ...change(copy) })),
  };
  writeSingleBackup(directory.path, changed);
  expect((await createBackup(sourceOf(origin.cluster), directory.path)).notes[0]).toContain('full copy');
  expect((await openBackup(directory.path, { atMs: manifest.timeMs })).manifest).toEqual(changed);
});

it('restores equal topics and subscriptions on four other nodes, one of them forgotten', async () => {
  const { admin, cluster, start } = await newCluster([11, 12, 13, 14]);
  await start([backup], [11, 12, 13]);
  await until('new replicas', 30_000, async () =>
    (await admin.operations.list()).every(({ endedMs }) => endedMs > 0),
  );
  expect(await checksums(cluster)).toEqual(await checksums(origin.cluster));
  expect(await admin.topics.list()).toEqual(await origin.admin.topics.list());
  expect(await admin.subscriptions.list()).toEqual(await origin.cluster.admin.subscriptions.list());
  expect(await admin.groups.get('orders', 'parks', 'g0')).toMatchObject({ state: 'parked' });
  expect(await cluster.admin.identities.list()).toMatchObject([{ name: 'shop' }]);
  expect(await admin.cluster.capabilities()).toEqual(await origin.admin.cluster.capabilities());
  // The old cluster goes on, with new leaders.
  await origin.killAll();
  await origin.startAll();
  const oldEpochs = (await consume(origin.cluster, 'parks', 19)).map(({ token }) => token.epoch);
  for (const { sequence, token } of await consume(cluster, 'parks', 19)) {
    expect(sequence).toBe(21);
    expect(token.epoch).toBeGreaterThan(Math.max(...oldEpochs));
  }
  await expect(createBackup(sourceOf(cluster), backup)).rejects.toThrow('use another directory');
});

it('restores one topic with its dead letters, and tells two restores of it apart', async () => {
  const [{ orders, letters }, again] = [await checksums(origin.cluster), `${backup}-again`];
  let generation = 1_000;
  const ids = new Set((await messagesOf(origin.cluster, 'orders')).map(({ messageId }) => messageId));
  for (const waves of [1, 20]) {
    const { answerToStranger, cluster, nodes, restore, start } = await newCluster([7]);
    await start([backup, '--topic', 'orders']);
    expect(await checksums(cluster)).toEqual({ orders, letters });
    expect(await answerToStranger()).toContain('NEW_CLUSTER');
    await send(cluster, 'orders', waves);
    // Both restores give the same sequences to their new messages.
    const idsBefore = ids.size;
    for (const { messageId } of await messagesOf(cluster, 'orders')) ids.add(messageId);
    expect(ids.size - idsBefore).toBe(20 * waves);
    const [first] = await consume(cluster, 'skips', 20 * (1 + waves));
    expect(first?.token.generation).toBeGreaterThan(generation);
    generation = first?.token.generation ?? 0;
    expect(await messagesOf(cluster, 'letters')).toHaveLength(21 + waves);
    const { notes } = await createBackup(sourceOf(cluster), again);
    expect(notes.some((text) => text.includes('full copy'))).toBe(waves > 1);
    await nodes[0]?.kill();
    const refused = await restore(7, backup, '--topic', waves === 1 ? 'orders' : 'none');
    expect(refused.stderr).toContain(waves === 1 ? 'restore into an empty directory' : 'no topic "none"');
  }
});
