/** `create` and `ensure` against a whole node. */
import type { NewSubscription, Subscription } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { TestBroker } from '../../src/index.ts';

const HOUR = 3_600_000;
const PLACE = { topic: 't', name: 's' };
const NOTHING = { created: false, changed: [], kept: [] };

async function setUp(settings = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { topics, subscriptions } = broker.cluster.admin;
  expect(await topics.ensure({ name: 't', partitions: 1, ...settings })).toEqual({
    ...NOTHING,
    created: true,
  });
  const topic = async () => (await topics.get('t')).topic;
  const subscription = async () => (await subscriptions.get('t', 's')).subscription;
  return { broker, topics, subscriptions, topic, subscription };
}

it.each([
  ['retention', '1h', '2h', '2h', { retentionMs: 2 * HOUR }],
  ['retention', '1h', 0, 0, { retentionMs: 0 }],
  ['retentionBytes', 1e9, 2e9, 2e9, { retentionBytes: 2e9 }],
  ['retentionBytes', 1e9, -1, 0, { retentionBytes: 0 }],
  ['idWindow', 0, '1h', '1h', { idWindowMs: HOUR }],
  ['idWindow', '1m', 0, '10m', { idWindowMs: 600_000 }],
  ['groupTtl', '1h', 0, '1d', { groupTtlMs: 24 * HOUR }],
  ['groupsMax', 100, 0, 2_000_000, { groupsMax: 2_000_000 }],
  ['partitions', 1, 2, 2, { partitions: 2 }],
])('changes %s of a topic from %j to %j, and never back', async (setting, older, newer, shown, result) => {
  const { topics, topic } = await setUp({ [setting]: older });
  const before = await topic();
  expect(await topics.ensure({ name: 't', [setting]: newer })).toMatchObject({
    changed: [{ setting, wanted: shown }],
    kept: [],
  });
  expect(await topics.ensure({ name: 't', [setting]: older })).toMatchObject({
    changed: [],
    kept: [{ setting, found: shown }],
  });
  expect(await topic()).toEqual({ ...before, ...result });
});

it.each([
  [{ maxDeliveries: 2 }, { maxDeliveries: 0 }, { maxDeliveries: 5 }],
  [{ lease: 0 }, { lease: '1m' }, { leaseMilliseconds: 60_000 }],
  [{ retryFor: 0 }, { retryFor: '15s' }, { retryForMilliseconds: 15_000 }],
  [{ retryFor: '1h' }, { retryFor: 'forever' }, { retryForMilliseconds: Number.MAX_SAFE_INTEGER }],
  [{ retainUnread: false }, { retainUnread: true }, { retainUnread: true }],
  [{ expireAfter: '1h' }, { expireAfter: '2h' }, { retainUnread: false, expireAfterMilliseconds: 2 * HOUR }],
  [{ expireAfter: '1h' }, { expireAfter: 0 as const }, { retainUnread: true }],
  [{ expireAfter: '1h' }, { retainUnread: true }, { retainUnread: true }],
  [{ retainUnread: false }, { expireAfter: 0 as const }, { retainUnread: true }],
  [{ steps: true, timersInOrder: false }, { timersInOrder: true }, { timersInOrder: true }],
])('changes a subscription from %j to %j, and never back', async (older, newer, result) => {
  const { subscriptions, subscription } = await setUp();
  expect(await subscriptions.ensure({ ...PLACE, ...older })).toEqual({ ...NOTHING, created: true });
  expect((await subscriptions.ensure({ ...PLACE, ...newer })).changed).toHaveLength(1);
  expect((await subscriptions.ensure({ ...PLACE, ...older })).kept).toHaveLength(1);
  expect(await subscription()).toMatchObject(result);
});

it('keeps what has no safe direction, and reports it in a form that alter takes', async () => {
  const { topics, subscriptions, topic, subscription } = await setUp({ holdTimers: 1 });
  await topics.create({ name: 'd', partitions: 1 });
  await subscriptions.ensure({ ...PLACE, retryFor: 0 });
  const before = [await topic(), await subscription()];
  const ofTopic = {
    retention: '7d',
    retentionBytes: 1e9,
    cleanupInterval: '1h',
    autoBalance: 1,
    holdTimers: 0,
    compress: 1,
  };
  // Five attempts take longer than this `retryFor`.
  const ofSubscription = {
    retryFor: '14999ms',
    backoff: '2s',
    backoffMax: '1h',
    poisonPolicy: 'skip',
    deadLetterTopic: 'd',
    retainUnread: false,
  } as const;
  const ensure = async () => {
    const reports = [
      await topics.ensure({ name: 't', partitions: 0, ...ofTopic }),
      await subscriptions.ensure({ ...PLACE, start: 'latest', ...ofSubscription }),
    ];
    return reports.map(({ kept }) =>
      Object.fromEntries(kept.map(({ setting, wanted }) => [setting, wanted])),
    );
  };
  const [topicChanges = {}, subscriptionChanges = {}] = await ensure();
  expect([topicChanges, subscriptionChanges]).toEqual([ofTopic, ofSubscription]);
  expect([await topic(), await subscription()]).toEqual(before);
  await topics.alter('t', topicChanges);
  await subscriptions.alter('t', 's', subscriptionChanges);
  expect(await ensure()).toEqual([{}, {}]);
});

it('reports what it has changed and kept, also for a typed topic', async () => {
  const { broker } = await setUp();
  const typed = broker.cluster.topic('t', { schema: z.int() });
  expect(await typed.ensure({ idWindow: '1h', retention: '1h' })).toEqual({
    created: false,
    changed: [{ setting: 'idWindow', found: '10m', wanted: '1h' }],
    kept: [{ setting: 'retention', found: 0, wanted: '1h' }],
  });
  expect((await typed.ensureSubscription('s')).created).toBe(true);
  await expect(typed.ensureSubscription('s', { steps: true })).rejects.toMatchObject({
    code: 'SUBSCRIPTION_EXISTS',
  });
});

it('create fails for a shorter retention, and gives the differences that it leaves', async () => {
  const { topics, subscriptions } = await setUp({ retention: '1h' });
  for (const retention of ['30d', 0] as const)
    await expect(topics.create({ name: 't', retention })).rejects.toMatchObject({ code: 'TOPIC_EXISTS' });
  expect(await topics.create({ name: 't', retention: '1m', replicas: 3 })).toMatchObject({
    retentionMs: HOUR,
    kept: [{ setting: 'retention', found: '1h', wanted: '1m' }],
  });
  expect((await topics.create({ name: 't', retention: null as never })).kept).toEqual([]);
  await subscriptions.create({ ...PLACE, retainUnread: false });
  await expect(subscriptions.create({ ...PLACE, retainUnread: true })).rejects.toThrow('--retain-unread');
  expect((await subscriptions.create({ ...PLACE, retryFor: 'forever' })).kept).toEqual([
    { setting: 'retryFor', found: '1h', wanted: 'forever' },
  ]);
});

it('refuses a misspelt setting or a forgotten unit, and creates nothing', async () => {
  const { topics, subscriptions } = await setUp();
  const refusal = { code: 'INVALID_ARGUMENT', outcome: 'not-applied' };
  for (const wrong of [{ idWindov: '1h' }, { idWindow: 24 }, { retention: '7' }] as object[])
    await expect(topics.ensure({ name: 'new', ...wrong })).rejects.toMatchObject(refusal);
  await expect(subscriptions.ensure({ ...PLACE, retryFor: 'long' })).rejects.toMatchObject(refusal);
  for (const expireAfter of [7_000, '7000'] as never[])
    await expect(subscriptions.ensure({ ...PLACE, expireAfter })).rejects.toMatchObject(refusal);
  await expect(topics.ensure({ name: 't', partitions: 1_025 })).rejects.toThrow('1 to 1024');
  expect([(await topics.list()).length, await subscriptions.list()]).toEqual([1, []]);
});

it('raises what another deploy creates at the same moment', async () => {
  const { subscriptions, subscription } = await setUp();
  await Promise.all([6, 8, 7].map((maxDeliveries) => subscriptions.ensure({ ...PLACE, maxDeliveries })));
  expect(await subscription()).toMatchObject({ maxDeliveries: 8, ready: true });
});

it.each(['earliest', 'latest'] as const)('keeps the targets of deploys with the start %s', async (start) => {
  const { topics, subscriptions, subscription } = await setUp();
  for (const name of ['a', 'b']) await topics.ensure({ name, partitions: 1 });
  await subscriptions.ensure({ ...PLACE, steps: true, emitsTo: ['t'] });
  await Promise.all(['a', 'b'].map((name) => subscriptions.ensure({ ...PLACE, start, emitsTo: [name] })));
  expect((await subscription()).emitsTo?.toSorted()).toEqual(['a', 'b', 't']);
});

/** The settings with safe defaults: retention, expiry, retries and timers. */
const safety = (one: Subscription): unknown[] => [
  one.retainUnread,
  one.expireAfterMilliseconds ?? 0,
  one.retryForMilliseconds ?? 0,
  one.timersInOrder ?? false,
];

it.each<[Partial<NewSubscription>, unknown[]]>([
  [{}, [true, 0, HOUR, false]],
  [{ steps: true }, [true, 0, HOUR, true]],
  [{ steps: true, timersInOrder: false, retryFor: 0 }, [true, 0, 0, false]],
  [{ maxDeliveries: 3, expireAfter: 0 }, [true, 0, 0, false]],
  [{ expireAfter: '2h' }, [false, 2 * HOUR, HOUR, false]],
  [{ retainUnread: false }, [false, 0, HOUR, false]],
])('creates %j as %j, and a program that names nothing accepts it', async (settings, result) => {
  const { subscriptions, subscription } = await setUp();
  await subscriptions.create({ ...PLACE, ...settings });
  expect((await subscriptions.create({ ...PLACE, ...settings })).kept).toEqual([]);
  expect((await subscriptions.create({ ...PLACE, steps: settings.steps })).kept).toEqual([]);
  expect(await subscriptions.ensure(PLACE)).toEqual(NOTHING);
  expect(safety(await subscription())).toEqual(result);
});

it.each<[Partial<NewSubscription>, object, unknown[]]>([
  [{}, { expireAfter: '2h' }, [false, 2 * HOUR, HOUR, false]],
  [{ expireAfter: '2h' }, { expireAfter: 0 }, [true, 0, HOUR, false]],
  [{ expireAfter: '2h' }, { retainUnread: true }, [true, 0, HOUR, false]],
  [{ expireAfter: '2h' }, { retainUnread: false }, [false, 0, HOUR, false]],
  [{ expireAfter: '2h' }, { lease: '1m' }, [false, 2 * HOUR, HOUR, false]],
  [{ retainUnread: false }, { expireAfter: 0 }, [true, 0, HOUR, false]],
  [{}, { maxDeliveries: 3 }, [true, 0, 0, false]],
  [{}, { maxDeliveries: 3, retryFor: '2h' }, [true, 0, 2 * HOUR, false]],
  [{ expireAfter: '2h' }, { retainUnread: null }, [true, 0, HOUR, false]],
  [{ retainUnread: false }, { expireAfter: null }, [true, 0, HOUR, false]],
  [{ retryFor: '2h' }, { maxDeliveries: null, timersInOrder: null }, [true, 0, 2 * HOUR, false]],
  [
    { steps: true, timersInOrder: false, retryFor: 0 },
    { timersInOrder: null, retryFor: null },
    [true, 0, HOUR, true],
  ],
])('alters %j with %j to %j', async (settings, changes, result) => {
  const { subscriptions } = await setUp();
  await subscriptions.create({ ...PLACE, ...settings });
  expect(safety(await subscriptions.alter('t', 's', changes))).toEqual(result);
});

it.each([
  [{ steps: true }, { expireAfter: '1h' }, 'with steps'],
  [{}, { expireAfter: '1h', retainUnread: true }, 'contradicts'],
  [{}, { expireAfter: '999ms' }, 'from 1000'],
])('refuses %j with %j in each call', async (settings, wrong, text) => {
  const { subscriptions, subscription } = await setUp();
  const refusal = { code: 'INVALID_SUBSCRIPTION', message: expect.stringContaining(text) };
  await expect(subscriptions.create({ ...PLACE, ...settings, ...wrong })).rejects.toMatchObject(refusal);
  await subscriptions.create({ ...PLACE, ...settings });
  await expect(subscriptions.ensure({ ...PLACE, ...wrong })).rejects.toMatchObject(refusal);
  await expect(subscriptions.alter('t', 's', wrong)).rejects.toMatchObject(refusal);
  expect((await subscription()).retainUnread).toBe(true);
});

it.each([
  [{ expireAfter: '1h' }, { expireAfter: '3h' }, 'expireAfter 1h (not 3h)'],
  [{ expireAfter: '1h' }, { retainUnread: false }, 'expireAfter 1h (not 2h)'],
  [{ retainUnread: false }, { expireAfter: '3h' }, 'expireAfter 2h (not 3h)'],
  [{ retainUnread: false }, { expireAfter: 0 as const }, 'retainUnread false (not true)'],
])('create fails if %j gives up earlier than %j, until ensure has raised it', async (found, wanted, text) => {
  const { subscriptions } = await setUp({ retention: '2h' });
  await subscriptions.create({ ...PLACE, ...found });
  await expect(subscriptions.create({ ...PLACE, ...wanted })).rejects.toThrow(text);
  expect((await subscriptions.ensure({ ...PLACE, ...wanted })).changed).toHaveLength(1);
  expect((await subscriptions.create({ ...PLACE, ...wanted })).kept).toEqual([]);
  expect((await subscriptions.create({ ...PLACE, ...found })).kept).toHaveLength(1);
  expect((await subscriptions.ensure({ ...PLACE, ...found })).changed).toEqual([]);
});

it('tells a program that names only maxDeliveries of retries by time, and shortens none', async () => {
  const { subscriptions, subscription } = await setUp();
  await subscriptions.create(PLACE);
  const retryFor = { setting: 'retryFor', found: '1h', wanted: 0 };
  expect((await subscriptions.create({ ...PLACE, maxDeliveries: 5 })).kept).toEqual([retryFor]);
  expect((await subscriptions.ensure({ ...PLACE, maxDeliveries: 9 })).kept).toEqual([retryFor]);
  expect(await subscription()).toMatchObject({ maxDeliveries: 9, retryForMilliseconds: HOUR });
  // These attempts take longer than an hour.
  expect((await subscriptions.ensure({ ...PLACE, maxDeliveries: 200 })).kept).toEqual([]);
  expect((await subscriptions.ensure({ ...PLACE, retryFor: '1h' })).changed).toEqual([]);
  expect(safety(await subscription())).toEqual([true, 0, 0, false]);
});

it('names a command that keeps the retries by time', async () => {
  const { topics, subscriptions } = await setUp();
  await topics.create({ name: 'd', partitions: 1 });
  const skipping = { ...PLACE, poisonPolicy: 'skip', deadLetterTopic: 'd', retryFor: '1h' } as const;
  await subscriptions.create(skipping);
  await expect(subscriptions.create({ ...skipping, maxDeliveries: 9 })).rejects.toThrow(
    /alter t s --max-deliveries 9 --retry-for 1h$/,
  );
});

it('refuses to both keep and give up messages', async () => {
  const { subscriptions } = await setUp();
  const both = { expireAfter: 0, retainUnread: false } as const;
  const refusal = { code: 'INVALID_SUBSCRIPTION' };
  await expect(subscriptions.create({ ...PLACE, ...both })).rejects.toMatchObject(refusal);
  await subscriptions.create(PLACE);
  await expect(subscriptions.alter(PLACE.topic, PLACE.name, both)).rejects.toMatchObject(refusal);
});
