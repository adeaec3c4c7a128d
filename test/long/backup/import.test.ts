/** `seriatim backup import`, from a cluster of three nodes into itself and into one node. */
import { cpSync, readdirSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type BackedUpTopic, createBackup, findBackedUpTopic, openBackup } from '@seriatim/broker';
import { DEFAULT_TOPIC_SETTINGS } from '@seriatim/protocol';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { importBackup } from '../../../packages/cli/src/import/backup-import.ts';
import { sendBackup } from '../../../packages/cli/src/import/backup-sender.ts';
import { createMarked } from '../../../packages/cli/src/import/backup-target.ts';
import { until } from '../../../scripts/lib/node-process.mjs';
import { seriatim } from '../../support/command.ts';
import { groupContents } from '../../support/group-contents.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { sourceOf } from '../../support/restored-cluster.ts';

const call = { timeout: 30_000 };
const GROUPS = ['left', 'right', 'deleted', 'again', '\ufeffgrün\n', '__proto__'];

let three: ProcessCluster;
let one: ProcessCluster;
let backup: string;
let orders: BackedUpTopic;
let expected: Awaited<ReturnType<typeof groupContents>>;

const importInto = (nodes: ProcessCluster, ...args: string[]) =>
  seriatim(nodes.endpoints, 'backup', 'import', ...args);

async function fillOrders({ admin, cluster }: ProcessCluster): Promise<void> {
  const settings = { retention: '30d', retentionBytes: 1e9, idWindow: '1h', groupsMax: 500, compress: 1 };
  await admin.topics.create({ name: 'orders', partitions: 3, cleanupInterval: '1s', ...settings });
  const producer = cluster.producer();
  const headers = ['twice', 'twice', 'seriatim-step'].map((name, at) => ({
    name,
    value: Buffer.of(255, at),
  }));
  for (let round = 0; round < 6; round++) {
    const contents = Array.from({ length: 20 }, (_, at) => ({
      key: Buffer.of(254, at),
      value: `${round}.${at} `.repeat(20 * at),
      producerTimestamp: at - 1,
      headers,
    }));
    const messages = GROUPS.flatMap((group) => contents.map((content) => ({ ...content, group })));
    await producer.send('orders', messages);
    await cluster.partitionProducer().send('orders', round % 3, contents);
    await admin.routes.move('orders', ['left', 'deleted', 'again'], round % 3);
    await admin.routes.move('orders', ['right'], 2 - (round % 3));
    if (round === 3) await admin.groups.delete('orders', 'again');
  }
  await admin.groups.delete('orders', 'deleted');
  await admin.routes.pin('orders', 'left', 1);
  await producer.schedule('orders', { group: 'timed', value: 'fired', after: '1ms' });
  await producer.schedule('orders', { group: 'timed', value: 'pending', after: '90d' });
  await producer.close();
  await until('the timer', 30_000, async () => (await groupContents(cluster, 'orders')).has('timed'));
  await admin.topics.alter('orders', { groupTtl: '1s' });
  await until('the sleep', 30_000, async () => (await admin.routes.get('orders', '__proto__')).asleep);
  await admin.subscriptions.create({ topic: 'orders', name: 'billing' });
}

beforeAll(async () => {
  three = await ProcessCluster.start();
  const limits = { messageBytesMax: 10_000, requestBytesMax: 50_000, requestMessagesMax: 50 };
  one = await ProcessCluster.start({ nodes: 1, settings: { limits } });
  await fillOrders(three);
  for (const name of ['empty', 'large']) await three.admin.topics.create({ name, partitions: 1 });
  await three.cluster.partitionProducer().send('large', 0, [{ value: Buffer.alloc(1_048_000) }]);
  backup = join(three.directory, 'backup');
  expect(await seriatim(three.endpoints, 'backup', 'create', backup)).toMatchObject({ code: 0 });
  expected = await groupContents(three.cluster, 'orders');
  orders = (await findBackedUpTopic(await openBackup(backup), 'orders')) as BackedUpTopic;
}, 90_000);

afterAll(() => Promise.all([three?.destroy(), one?.destroy()]));

it('brings a deleted topic back with the order of its groups, and with its settings', async () => {
  const { admin, cluster } = three;
  const { topic } = await admin.topics.get('orders');
  const refused = await importInto(three, backup, 'orders');
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringMatching(/exists.*--as\nNothing was/) });
  await admin.topics.delete('orders');

  const { code, stderr } = await importInto(three, backup, 'orders');
  expect(code, stderr).toBe(0);
  expect(stderr).toMatch(/^Imported 641 messages.*new ids.*1 fired timer/s);
  expect(stderr).toMatch(/\(billing\), states, pending timers \(1\).*backup restore \S+ --topic orders/s);
  const imported = await groupContents(cluster, 'orders');
  expect(imported).toEqual(expected);
  expect([imported.has('deleted'), imported.get('again')?.length]).toEqual([false, 40]);
  expect(await admin.routes.get('orders', 'left')).toMatchObject({ partition: 1, pinned: true });
  expect((await admin.timers.list('orders')).total).toBe(0);

  expect((await admin.topics.get('orders')).topic?.retentionBytes).toBe(0);
  const advice = /npx seriatim (topic alter .*)/.exec(stderr)?.[1] ?? '';
  expect(await seriatim(three.endpoints, ...advice.split(' '), '--yes')).toMatchObject({ code: 0 });
  expect((await admin.topics.get('orders')).topic).toEqual({ ...topic, id: expect.any(Number) });
});

it('imports into a cluster with fewer nodes and smaller requests', async () => {
  const { code, stdout, stderr } = await importInto(one, backup, 'orders', '--as', 'copy', '--json');
  expect(code, stderr).toBe(0);
  expect(JSON.parse(stdout)).toMatchObject({ topic: 'copy', messages: 641, otherMessages: 0 });
  expect(stdout).toContain('replicas go from 3 to 1');
  expect(await groupContents(one.cluster, 'copy')).toEqual(expected);
  expect((await importInto(one, backup, 'empty')).stderr).toContain('Imported 0 messages');
});

it('creates no topic from damaged files, or if a message is too large for the cluster', async () => {
  const damaged = join(one.directory, 'damaged');
  cpSync(backup, damaged, { recursive: true });
  for (const name of readdirSync(damaged, { recursive: true, encoding: 'utf8' }))
    if (name.endsWith('.segment')) truncateSync(join(damaged, name), 10);
  const before = await one.admin.topics.list();
  expect((await importInto(one, damaged, 'orders')).stderr).toContain('has 10 bytes');
  expect((await importInto(one, backup, 'large')).stderr).toContain('limits.messageBytesMax');
  expect((await importInto(one, backup, 'orders', '--as', 'a b')).code).toBe(2);
  expect(await one.admin.topics.list()).toEqual(before);
  expect((await importInto(three, backup, 'large', '--as', 'fits')).stderr).toContain('Imported 1 message ');
});

it('leads to the last backup that has a deleted topic, also if a new topic has its name', async () => {
  const history = join(one.directory, 'history');
  const backUp = () => createBackup(sourceOf(one.cluster), history, undefined, { keepMs: 3_600_000 });
  await one.admin.topics.create({ name: 'lost', partitions: 1 });
  await backUp();
  await one.cluster.partitionProducer().send('lost', 0, [{ value: 'last' }]);
  const at = new Date((await backUp()).timeMs).toISOString();
  await one.admin.topics.delete('lost');
  await backUp();
  await backUp();
  const args = [history, 'lost', '--as', 'found'];
  expect((await importInto(one, ...args)).stderr).toContain(`backup import ${args.join(' ')} --at ${at}\n`);
  expect((await importInto(one, ...args, '--at', at)).stderr).toMatch(/^Imported 1 message /);
  expect((await importInto(one, history, 'never')).stderr).toContain('No other backup there has it');

  await one.admin.topics.create({ name: 'lost', partitions: 1 });
  await backUp();
  const { stderr } = await importInto(one, history, 'lost', '--as', 'newer');
  expect(stderr).toContain(`For the deleted one, add --at ${at}\nImported 0 messages`);
});

it('gives a name to only one of those who race for it', async () => {
  const { topics } = three.admin;
  const wanted = { ...DEFAULT_TOPIC_SETTINGS, name: 'raced', partitions: 1, replicas: 3 };
  const results = await Promise.allSettled([1, 2, 3].map(() => createMarked(topics, wanted, call)));
  const outcomes = results.map((result) => (result.status === 'rejected' ? result.reason.code : 'created'));
  expect(outcomes.sort()).toEqual(['TOPIC_EXISTS', 'TOPIC_EXISTS', 'created']);
  await expect(createMarked(topics, { ...wanted, name: 'empty' }, call)).rejects.toThrow('needs a new name');
});

/** Imports the orders, and runs `task` when half of them are read. */
function importWith(name: string, task: (interruption: AbortController) => unknown) {
  const interruption = new AbortController();
  const check: BackedUpTopic['check'] = async (onProgress) => {
    const messages = await orders.check(onProgress);
    async function* read(): ReturnType<typeof messages.read> {
      let left = messages.count / 2;
      for await (const some of messages.read()) {
        if (left > 0 && left <= some.length) await task(interruption);
        left -= some.length;
        yield some;
      }
    }
    return { ...messages, read };
  };
  const { signal } = interruption;
  return importBackup(one.cluster, {
    source: { ...orders, check },
    name,
    call,
    signal,
    progress: { bar() {} },
  });
}

it('says what to do after an interruption, and again at the next attempt', async () => {
  await expect(importWith('half', (interruption) => interruption.abort())).rejects.toThrow(
    /interrupted\n.*incomplete: \d{3} of 641 .*\n.*other producers.*topic delete half$/,
  );
  const again = () => importInto(one, backup, 'orders', '--as', 'half');
  expect((await again()).stderr).toMatch(/import is incomplete.*other producers.*topic delete half/);
  await one.admin.topics.delete('half');
  expect(await again()).toMatchObject({ code: 0 });
  expect(await groupContents(one.cluster, 'half')).toEqual(expected);
});

it('notices other producers, and a topic that was replaced meanwhile', async () => {
  const send = () => one.cluster.partitionProducer().send('shared', 0, [{ value: 'early' }]);
  expect(await importWith('shared', send)).toMatchObject({ otherMessages: 1 });
  const replace = async (): Promise<void> => {
    await one.admin.topics.delete('replaced');
    await one.admin.topics.create({ name: 'replaced' });
  };
  await expect(importWith('replaced', replace)).rejects.toThrow('is incomplete');
});

it('waits for groups to sleep if the new topic is full', async () => {
  await one.admin.topics.create({ name: 'full', partitions: 1, groupsMax: 10 });
  const messages = Array.from({ length: 45 }, (_, at) => {
    const content = { group: `g${at % 15}`, key: Buffer.of(), value: Buffer.from(`${at}`) };
    return { partition: 0, bytes: 10, content: { ...content, headers: [], producerTimestamp: 0 } };
  });
  const limits = await one.admin.cluster.capabilities();
  const target = { topic: 'full', limits, signal: new AbortController().signal, ...call };
  for await (const _ of sendBackup(one.cluster, Readable.from([messages]), target));
  const groups = await groupContents(one.cluster, 'full');
  for (let at = 0; at < 15; at++)
    expect(groups.get(`g${at}`)?.map((text) => Number(JSON.parse(text)[1]))).toEqual([at, at + 15, at + 30]);
});
