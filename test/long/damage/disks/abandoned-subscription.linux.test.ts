/**
 * A subscription without workers holds its topic back, on nodes with default settings. Two nodes
 * have a small disk: a tmpfs in a namespace of their own, which needs no root.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { SeriatimError } from '@seriatim/client';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { seriatim } from '../../../support/command.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';

const MIB = 1024 * 1024;
const SMALL_DISK_BYTES = 1_792 * MIB;
/** The default of `freeSpace.produceBytesMin`. */
const PRODUCE_BYTES_MIN = 512 * MIB;
const VALUE = randomBytes(MIB / 4);
const GROUPS = 24;
const REFILLS_MAX = 3;
const WAIT_MILLISECONDS = 60_000;
let nodes: ProcessCluster;

beforeEach(async () => {
  nodes = await ProcessCluster.prepare({});
  for (const node of nodes.nodes.slice(1)) {
    const disk = join(node.directory, 'disk');
    mkdirSync(disk, { recursive: true });
    const script = `mount -t tmpfs -o size=${SMALL_DISK_BYTES} tmpfs "$0" && exec "$@"`;
    node.wrapper = ['unshare', '--map-root-user', '--mount', 'sh', '-c', script, disk];
    node.settings = { ...node.settings, dataDirectory: join(disk, 'data') };
  }
  await nodes.startAll();
  await nodes.admin.topics.create({ name: 'other', partitions: 3 });
});

afterEach(() => nodes?.destroy());

const mebibytes = (bytes: number): string => `${Math.round(bytes / MIB)} MiB`;

async function leastFreeBytes(): Promise<number> {
  const free = nodes.nodes.map(async (node) => {
    const metrics = await (await nodes.http(node, '/metrics')).text();
    return Number(/^seriatim_free_bytes\S* (\S+)$/m.exec(metrics)?.[1]);
  });
  return Math.min(...(await Promise.all(free)));
}

/** Sends to all groups as fast as the nodes take it, until each is refused. Gives the stored bytes. */
async function fill(topic: string, bytesMax: number): Promise<number> {
  const producer = nodes.cluster.producer();
  const refused = new Set<string>();
  producer.events.on('retry', ({ code, group }) => code === 'BACKLOG_FULL' && refused.add(group));
  let bytes = 0;
  const sending = Array.from({ length: GROUPS }, async (_, at) => {
    for (; bytes < bytesMax; bytes += VALUE.length)
      await producer.send(topic, { group: `g${at}`, value: VALUE });
  });
  const ended = Promise.allSettled(sending);
  await until('all groups to be refused', 120_000, () => refused.size === GROUPS || bytes >= bytesMax);
  producer.abort();
  await ended;
  return (await nodes.storedMessages(topic)) * VALUE.length;
}

async function refusalOf(topic: string): Promise<SeriatimError> {
  const producer = nodes.cluster.producer({ timeout: 2_000 });
  const refusal = await producer.send(topic, { group: 'g0', value: 'refused' }).catch((error) => error);
  producer.abort();
  expect(refusal).toBeInstanceOf(SeriatimError);
  expect(refusal).toMatchObject({ code: 'BACKLOG_FULL', message: expect.stringContaining('"forgotten"') });
  return refusal;
}

/**
 * One producer sends to both topics. The other topic takes all at once, and the held one after the
 * command that the refusal names. Gives the seconds from the end of that command, or null if the
 * held topic has taken the sends before it.
 */
async function recover(topic: string): Promise<number | null> {
  const { message } = await refusalOf(topic);
  const producer = nodes.cluster.producer({ timeout: WAIT_MILLISECONDS });
  const groups = Array.from({ length: GROUPS }, (_, at) => `g${at}`);
  const toAll = (value: string | Buffer) => groups.map((group) => ({ group, value }));
  const before = await nodes.storedMessages(topic);
  const others = await nodes.storedMessages('other');
  const waiting = Promise.all(['1', '2'].map((value) => producer.send(topic, toAll(value))));
  for (let round = 0; round < 10; round++) await producer.send('other', toAll(VALUE));
  expect(await nodes.storedMessages('other')).toBe(others + 10 * GROUPS);
  if ((await nodes.storedMessages(topic)) !== before) {
    await waiting;
    await producer.close();
    return null;
  }

  const command = /npx seriatim (subscription delete \w+ \w+)/.exec(message)?.[1] ?? message;
  expect(await seriatim(nodes.endpoints, ...command.split(' '), '--yes')).toMatchObject({ code: 0 });
  const began = performance.now();
  const [first = [], second = []] = await waiting;
  const seconds = (performance.now() - began) / 1_000;
  expect(second.map(({ sequence }) => sequence - 1)).toEqual(first.map(({ sequence }) => sequence));
  expect(await nodes.storedMessages(topic)).toBe(before + 2 * GROUPS);
  await producer.close();
  expect(nodes.unexpectedEnds).toEqual([]);
  return seconds;
}

it('stops at the size limit, and tells each kind of sender why', async () => {
  await nodes.admin.topics.create({ name: 'limited', partitions: 1, retentionBytes: 128 * MIB });
  await nodes.admin.subscriptions.create({ topic: 'limited', name: 'forgotten', steps: true });
  const bytes = await fill('limited', 256 * MIB);
  expect(bytes).toBeGreaterThan(120 * MIB);
  expect(bytes).toBeLessThan(200 * MIB);

  const url = `http://127.0.0.1:${nodes.ports[0]?.http}/v1/topics/limited/messages?group=g0`;
  const [http, command, call] = await Promise.all([
    fetch(url, { method: 'POST', body: 'refused' }),
    seriatim(nodes.endpoints, 'produce', 'limited', '--group', 'g0', '--value', 'refused', '--timeout', '2s'),
    nodes.cluster
      .producer({ timeout: 2_000 })
      .call('limited', 'forgotten', { group: 'g0', value: 'refused' }, { timeout: 2_000 })
      .catch((error) => error),
  ]);
  const message = expect.stringContaining('subscription delete limited forgotten');
  expect([http.status, await http.json()]).toMatchObject([
    429,
    { error: { code: 'BACKLOG_FULL', outcome: 'not-applied', message } },
  ]);
  expect(command).toMatchObject({ code: 1, stderr: message });
  expect(call).toMatchObject({ code: 'BACKLOG_FULL', message });

  const seconds = await recover('limited');
  expect(seconds).not.toBeNull();
  console.log(`refused at ${mebibytes(bytes)}; sends work ${seconds?.toFixed(1)} s after the remedy`);
});

it('leaves space for other topics on two small disks beside a large one', async () => {
  await nodes.admin.topics.create({ name: 'unlimited', partitions: 3, retention: '1s' });
  await nodes.admin.subscriptions.create({ topic: 'unlimited', name: 'forgotten' });
  const producer = nodes.cluster.producer();
  for (let at = 0; at < GROUPS; at++) await producer.send('unlimited', { group: `g${at}`, value: VALUE });
  await producer.close();
  const bytes = await fill('unlimited', SMALL_DISK_BYTES);
  const { partitions } = await nodes.admin.topics.get('unlimited');
  expect(partitions.map(({ lowWatermark }) => lowWatermark)).toEqual([0, 0, 0]);
  const freeBytes = await leastFreeBytes();
  expect(freeBytes).toBeGreaterThan(PRODUCE_BYTES_MIN);

  let seconds = await recover('unlimited');
  // The nodes free their journals at some moment, and the held topic may use that space too.
  for (let refills = 0; seconds === null && refills < REFILLS_MAX; refills++) {
    await fill('unlimited', SMALL_DISK_BYTES);
    expect(await leastFreeBytes()).toBeGreaterThan(PRODUCE_BYTES_MIN);
    seconds = await recover('unlimited');
  }
  expect(seconds).not.toBeNull();
  await until('free space', WAIT_MILLISECONDS, async () => (await leastFreeBytes()) > 2 * PRODUCE_BYTES_MIN);
  const refusal = `refused at ${mebibytes(bytes)}, with ${mebibytes(freeBytes)} free`;
  console.log(`${refusal}; sends work ${seconds?.toFixed(1)} s after the remedy`);
});
