/** Three whole nodes in virtual time, of which a follower runs out of memory. */
import { MemoryGauge } from '@seriatim/broker/internal';
import { Cluster } from '@seriatim/client';
import { defaultStorageConfig } from '@seriatim/storage';
import { expect, test } from 'vitest';
import { clientPorts } from '../../../src/nodes/cut-transport.ts';
import { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';

const IDS = [1, 2, 3];
/** So small that tables of 0.4 MB are heavy. */
const BYTES_MAX = 8_000_000;
const PARTS = { calm: 0.1, tight: 0.7, short: 0.85, critical: 0.95 };
const many = (length, make) => Array.from({ length }, (_, at) => make(at));
const timer = (name) => ({ [name]: { after: '7d', value: 'x'.repeat(100) } });

async function withNodes(work) {
  const random = new Random('memory');
  const world = new SimulatedCluster(random.fork('world'), { storage: defaultStorageConfig });
  const used = new Map();
  world.gaugeOf = (node, { clock }) => {
    const residentBytes = () => Math.round(BYTES_MAX * (used.get(node) ?? PARTS.calm));
    const process = { residentBytes, heapBytes: () => 0, collect: () => {}, release: () => {} };
    const gauge = new MemoryGauge({ bytesMax: BYTES_MAX, clock, process, busyMilliseconds: () => 0 });
    gauge.start();
    return gauge;
  };
  for (const id of IDS) {
    world.disk(id).capacityBytes = 2 ** 40;
    world.start(id, IDS);
  }
  const cluster = new Cluster({ ...clientPorts(world, IDS, random.fork('client')), quiet: true });
  const sleep = (milliseconds) => world.scheduler.sleep(milliseconds);
  /** Gives 'stored', or the refusal. */
  const send = (topic, messages, options = {}) =>
    cluster
      .producer({ timeout: '2s' })
      .send(topic, messages, options)
      .then(
        () => 'stored',
        ({ code, message }) => `${code}: ${message}`,
      );
  const run = async () => {
    await sleep(5_000);
    for (const name of ['mail', 'quiet']) await cluster.admin.topics.create({ name, partitions: 1 });
    await sleep(3_000);
    const { shard } = world.nodes.get(1).state.topic('mail').partitions[0];
    const small = IDS.find((id) => id !== world.leaderOf(shard).node);
    const press = (pressure) => {
      used.set(small, PARTS[pressure]);
      return sleep(3_000);
    };
    const { state } = world.nodes.get(small).partitions.get(shard);
    await work({ cluster, press, send, sleep, small, state, world });
  };
  await world.scheduler.finish(run(), 900_000);
  expect(world.faults).toEqual([]);
}

async function fillWithTimers(send) {
  const timers = Object.assign({}, ...many(50, (at) => timer(`t${at}`)));
  expect(
    await send(
      'mail',
      many(200, (at) => ({ group: `g${at}`, value: 'x', timers })),
    ),
  ).toBe('stored');
}
const FURTHER = { group: 'g1', value: 'x', timers: timer('further') };

test('a short follower stops only what adds to its heavy use, until it has memory again', () =>
  withNodes(async ({ cluster, press, send, small }) => {
    await fillWithTimers(send);
    await press('short');
    expect(await send('mail', FURTHER)).toMatch(
      new RegExp(
        `^OVERLOADED: .*node ${small} uses .* the timers of topic "mail".*cancel timers.*memoryBytesMax`,
      ),
    );
    expect(await send('mail', { group: 'g1', value: 'plain' })).toBe('stored');
    expect(await send('mail', { group: 'g1', value: 'replaces', timers: timer('t1') })).toBe('stored');
    expect(await cluster.admin.timers.cancel('mail', 'g1', 't2')).toBe(true);
    expect(await send('quiet', FURTHER)).toBe('stored');
    const { findings } = await cluster.admin.cluster.overview();
    expect(findings.filter(({ runbook }) => runbook === 26)).toMatchObject([{ topic: 'mail' }]);
    await press('calm');
    expect(await send('mail', FURTHER)).toBe('stored');
  }));

test('a short node that is down holds nobody up', () =>
  withNodes(async ({ press, send, sleep, small, world }) => {
    await fillWithTimers(send);
    await press('short');
    world.kill(small);
    await sleep(7_000);
    expect(await send('mail', FURTHER)).toBe('stored');
  }));

test('a critical node takes no new id or group, but answers a repeat', () =>
  withNodes(async ({ press, send, small, world }) => {
    const message = { group: 'g', value: 'x'.repeat(500_000) };
    expect(await send('mail', message, { id: 'first' })).toBe('stored');
    await press('critical');
    expect(world.nodes.get(small).host.cachedBytes()).toBeLessThan(250_000);
    expect(await send('mail', message, { id: 'first' })).toBe('stored');
    expect(await send('mail', message, { id: 'second' })).toContain('takes no further ids');
    expect(await send('mail', { group: 'new', value: 'x' })).toContain('takes no further groups');
  }));

test('heavy groups sleep early, and still take messages', () =>
  withNodes(async ({ press, send, sleep, state }) => {
    const messages = many(5_000, (at) => ({ group: String(at).padEnd(200, '-'), value: 'x' }));
    expect(await send('mail', messages)).toBe('stored');
    await sleep(20_000);
    expect(state.sleep.count).toBe(0);
    await press('tight');
    await sleep(20_000);
    expect(state.sleep.count).toBeGreaterThan(2_500);
    await press('short');
    expect(await send('mail', messages.slice(0, 100))).toBe('stored');
  }));

test("a step's timer passes a short node, and waits for a critical one", () =>
  withNodes(async ({ cluster, press, send, sleep, state }) => {
    await fillWithTimers(send);
    await cluster.admin.subscriptions.create({ topic: 'mail', name: 's', steps: true });
    const consumer = cluster.consumer({ topic: 'mail', subscription: 's', steps: true });
    void consumer.run(({ value }, step) => {
      if (String(value) !== 'x') step.setTimer(String(value), { after: '1d', value: 'x' });
    });
    const counts = [];
    for (const pressure of ['short', 'critical', 'calm']) {
      await press(pressure);
      await send('mail', { group: 'g1', value: pressure });
      await sleep(5_000);
      counts.push(state.timers.count);
    }
    expect(counts).toEqual([10_001, 10_001, 10_003]);
  }));
