/** `ensure` against a whole node. */
import { type BrokerConnection, Cluster } from '@seriatim/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { TestBroker } from '../../src/index.ts';

const HOUR = 3_600_000;
const PLACE = { topic: 't', name: 's' };
const QUIET = { onHint: () => {} };
const NOTHING = { created: false, changed: [], kept: [] };

async function setUp(settings = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { topics, subscriptions } = broker.cluster.admin;
  expect(await topics.ensure({ name: 't', partitions: 1, ...settings })).toEqual({
    ...NOTHING,
    created: true,
  });
  /** The calls of another process, whose requests named `watched` go through `around`. */
  const otherAdmin = (watched: string, around: (send: () => Promise<object>) => Promise<object>) => {
    const connect = (address: string): BrokerConnection => {
      const connection = broker.clientOptions.transport?.connect(address) as BrokerConnection;
      const call = connection.call.bind(connection);
      connection.call = (name, ...rest) =>
        name === watched ? (around(() => call(name, ...rest)) as never) : call(name, ...rest);
      return connection;
    };
    const cluster = new Cluster({ ...broker.clientOptions, transport: { connect } });
    onTestFinished(() => cluster.close());
    return cluster.admin;
  };
  const topic = async () => (await topics.get('t')).topic;
  const subscription = async () => (await subscriptions.get('t', 's')).subscription;
  return { broker, topics, subscriptions, otherAdmin, topic, subscription };
}

it.each([
  ['retentionMs', HOUR, 2 * HOUR, 2 * HOUR],
  ['retentionMs', HOUR, 0, 0],
  ['retentionBytes', 1e9, 2e9, 2e9],
  ['retentionBytes', 1e9, -1, 0],
  ['idWindowMs', 0, HOUR, HOUR],
  ['idWindowMs', 60_000, 0, 600_000],
  ['groupTtlMs', HOUR, 0, 24 * HOUR],
  ['groupsMax', 100, 0, 2_000_000],
  ['partitions', 1, 2, 2],
])('changes %s of a topic from %d to %d, and never back', async (setting, older, newer, result) => {
  const { topics, topic } = await setUp({ [setting]: older });
  const before = await topic();
  expect(await topics.ensure({ name: 't', [setting]: newer })).toMatchObject({
    changed: [{ wanted: result }],
    kept: [],
  });
  expect(await topics.ensure({ name: 't', [setting]: older }, QUIET)).toMatchObject({
    changed: [],
    kept: [{ found: result }],
  });
  expect(await topic()).toEqual({ ...before, [setting]: result });
});

it.each([
  [{ maxDeliveries: 2 }, { maxDeliveries: 0 }, { maxDeliveries: 5 }],
  [{ lease: 0 }, { lease: '1m' }, { lease: 60_000 }],
  [{ retryFor: 0 }, { retryFor: '15s' }, { retryFor: 15_000 }],
  [{ retryFor: '1h' }, { retryFor: 'forever' }, { retryFor: Number.MAX_SAFE_INTEGER }],
  [{ retainUnread: false }, { retainUnread: true }, { retainUnread: true }],
  [{ steps: true, timersInOrder: false }, { timersInOrder: true }, { timersInOrder: true }],
])('changes a subscription from %j to %j, and never back', async (older, newer, result) => {
  const { subscriptions, subscription } = await setUp();
  expect(await subscriptions.ensure({ ...PLACE, ...older })).toEqual({ ...NOTHING, created: true });
  expect((await subscriptions.ensure({ ...PLACE, ...newer })).changed).toHaveLength(1);
  expect((await subscriptions.ensure({ ...PLACE, ...older }, QUIET)).kept).toHaveLength(1);
  expect(await subscription()).toMatchObject(result);
});

it('keeps what has no safe direction, and a count of retries that lasts longer than retryFor', async () => {
  const { topics, subscriptions, topic, subscription } = await setUp({ holdTimers: 1 });
  await subscriptions.ensure(PLACE);
  const before = [await topic(), await subscription()];
  const ofTopic = { replicas: 3, cleanupInterval: '1h', autoBalance: 1, holdTimers: 0, compress: 1 };
  const ofSubscription = {
    retryFor: 14_999,
    backoff: '2s',
    backoffMax: '1h',
    poisonPolicy: 'skip',
    deadLetterTopic: 'd',
  } as const;
  const reports = [
    await topics.ensure({ name: 't', partitions: 0, ...ofTopic }, QUIET),
    await subscriptions.ensure({ ...PLACE, start: 'latest', ...ofSubscription }, QUIET),
  ];
  expect(reports.map(({ kept }) => kept.map(({ setting }) => setting))).toEqual(
    [ofTopic, ofSubscription].map(Object.keys),
  );
  expect([await topic(), await subscription()]).toEqual(before);
});

it('reports what it has changed and kept, also for a typed topic', async () => {
  const { broker } = await setUp();
  const typed = broker.cluster.topic('t', { schema: z.int() });
  const onHint = vi.fn();
  expect(await typed.ensure({ idWindow: '1h', retention: '1h' }, { onHint })).toEqual({
    created: false,
    changed: [{ setting: 'idWindow', found: 600_000, wanted: HOUR }],
    kept: [{ setting: 'retention', found: 0, wanted: HOUR }],
  });
  expect(onHint.mock.calls).toEqual([[expect.stringContaining('keeps retentionMs 0 (not 3600000)')]]);
  expect((await typed.ensureSubscription('s')).created).toBe(true);
  await expect(typed.ensureSubscription('s', { steps: true })).rejects.toMatchObject({
    code: 'SUBSCRIPTION_EXISTS',
  });
});

it('refuses a misspelt setting or a forgotten unit, and creates nothing', async () => {
  const { topics, subscriptions } = await setUp();
  const refusal = { code: 'INVALID_ARGUMENT', outcome: 'not-applied' };
  for (const wrong of [{ idWindov: '1h' }, { idWindow: 24 }, { retention: '7' }] as object[])
    await expect(topics.ensure({ name: 'new', ...wrong })).rejects.toMatchObject(refusal);
  await expect(subscriptions.ensure({ ...PLACE, retryFor: 'long' })).rejects.toMatchObject(refusal);
  await expect(topics.ensure({ name: 't', partitions: 1_025 })).rejects.toThrow('1 to 1024');
  expect([(await topics.list()).length, await subscriptions.list()]).toEqual([1, []]);
});

it('writes only if something needs a change, and names it if it may not', async () => {
  const { broker, topics, subscriptions } = await setUp();
  const wanted = { ...PLACE, steps: true, emitsTo: ['t'], retryFor: '1h' };
  await subscriptions.ensure(wanted);
  for (const call of ['CreateTopic', 'AlterTopic', 'CreateSubscription', 'AlterSubscription'] as const)
    broker.failNext('PERMISSION_DENIED', { call });
  expect(await topics.ensure({ name: 't', idWindow: '10m' })).toEqual(NOTHING);
  expect(await subscriptions.ensure(wanted)).toEqual(NOTHING);
  await expect(topics.ensure({ name: 't', idWindow: '1h' })).rejects.toMatchObject({
    code: 'PERMISSION_DENIED',
    outcome: 'not-applied',
    message: expect.stringContaining('idWindow of topic "t"'),
  });
});

it('repairs its change after another deploy has overwritten it', async () => {
  const { broker, topics, otherAdmin, topic } = await setUp();
  const slow = otherAdmin('AlterTopic', (send) => broker.cluster.sleep(500).then(send));
  const [older, newer] = await Promise.all([
    slow.topics.ensure({ name: 't', idWindow: '1h', partitions: 2 }, QUIET),
    topics.ensure({ name: 't', idWindow: '2h', partitions: 3 }),
  ]);
  expect([older.changed.length, newer.changed.length]).toEqual([2, 2]);
  expect(await topic()).toMatchObject({ idWindowMs: 2 * HOUR, partitions: 3 });
});

it('raises what another deploy creates at the same moment', async () => {
  const { subscriptions, subscription } = await setUp();
  await Promise.all(
    [6, 8, 7].map((maxDeliveries) => subscriptions.ensure({ ...PLACE, maxDeliveries }, QUIET)),
  );
  expect(await subscription()).toMatchObject({ maxDeliveries: 8, ready: true });
});

it.each(['earliest', 'latest'] as const)('keeps the targets of deploys with the start %s', async (start) => {
  const { broker, topics, subscriptions, subscription } = await setUp();
  for (const name of ['a', 'b']) await topics.ensure({ name, partitions: 1 });
  await subscriptions.ensure({ ...PLACE, steps: true, emitsTo: ['t'] });
  const began = broker.now;
  await Promise.all(['a', 'b'].map((name) => subscriptions.ensure({ ...PLACE, start, emitsTo: [name] })));
  expect((await subscription()).emitsTo?.toSorted()).toEqual(['a', 'b', 't']);
  expect(broker.now - began < 1_000).toBe(start === 'earliest');
});

it('gives up if its change never lasts', async () => {
  const { topics, otherAdmin } = await setUp();
  const undone = otherAdmin('AlterTopic', (send) => send().finally(() => topics.alter('t', { idWindow: 0 })));
  await expect(undone.topics.ensure({ name: 't', idWindow: '1h' }, { timeout: '3s' })).rejects.toMatchObject({
    code: 'DEADLINE',
    outcome: 'unknown',
  });
});

it('waits for a subscription that is not ready', async () => {
  const { subscriptions, otherAdmin } = await setUp();
  await subscriptions.ensure(PLACE);
  const list = vi.fn((send: () => Promise<object>) => send());
  list.mockResolvedValueOnce({ subscriptions: [{ ...PLACE, ready: false }] });
  expect(await otherAdmin('ListSubscriptions', list).subscriptions.ensure(PLACE)).toEqual(NOTHING);
  expect(list).toHaveBeenCalledTimes(2);
});

it('refuses retryFor during an upgrade, before it changes anything', async () => {
  const { otherAdmin, subscription } = await setUp();
  const { subscriptions } = otherAdmin('GetCapabilities', async (send) => ({
    ...(await send()),
    featureLevel: 9,
  }));
  for (const created of [true, false]) {
    await expect(subscriptions.ensure({ ...PLACE, retryFor: '1h', maxDeliveries: 9 })).rejects.toMatchObject({
      code: 'UNSUPPORTED',
      outcome: 'not-applied',
    });
    expect(await subscriptions.ensure(PLACE)).toEqual({ ...NOTHING, created });
  }
  expect((await subscription()).maxDeliveries).toBe(5);
});
