import type { ClusterAdmin } from '@seriatim/client';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { TestBroker } from '../../src/index.ts';

let broker: TestBroker;
let admin: ClusterAdmin;
let subscriptions: ClusterAdmin['subscriptions'];

beforeEach(async () => {
  broker = await TestBroker.start();
  admin = broker.cluster.admin;
  subscriptions = broker.cluster.admin.subscriptions;
  await admin.topics.create({ name: 't', partitions: 1, retention: '1m' });
  await subscriptions.create({ topic: 't', name: 's', maxDeliveries: 9 });
});

afterEach(async () => {
  await broker.close();
});

/** What a program without types may pass. */
const untyped = (value: unknown): never => value as never;
const topic = (fields: object) => admin.topics.create({ name: 'new', partitions: 1, ...fields });
const subscription = (fields: object) => subscriptions.create({ topic: 't', name: 'new', ...fields });
const replace = (fields: object) =>
  admin.groups.resolve('t', 's', 'g', { type: 'replace', value: 'v', ...fields });

describe('wrong arguments of administrative calls', () => {
  it.each<[string, string, () => Promise<unknown>]>([
    ['name', 'INVALID_ARGUMENT', () => topic({ name: 4.2 })],
    ['retentionMs', 'INVALID_ARGUMENT', () => topic({ retentionMs: '7d' })],
    ['retention', 'INVALID_ARGUMENT', () => topic({ retention: 7 })],
    ['retention', 'INVALID_ARGUMENT', () => admin.topics.alter('t', { retention: `${Number.NaN}ms` })],
    ['retainUnread', 'INVALID_ARGUMENT', () => subscription({ retainUnread: 'false' })],
    ['start.time', 'INVALID_ARGUMENT', () => subscription({ start: { time: null } })],
    ['partition', 'INVALID_ARGUMENT', () => admin.routes.pin('t', 'g', untyped(undefined))],
    ['options', 'INVALID_ARGUMENT', () => subscriptions.pause('t', 's', untyped('one-group'))],
    [
      'from',
      'INVALID_ARGUMENT',
      () =>
        broker.cluster
          .reader()
          .read({ topic: 't', from: untyped('last') })
          .next(),
    ],
    ['partitions', 'INVALID_PARTITION_COUNT', () => topic({ partitions: -1 })],
    ['partitions', 'INVALID_PARTITION_COUNT', () => topic({ partitions: 2 ** 32 + 2 })],
    ['maxDeliveries', 'INVALID_SUBSCRIPTION', () => subscription({ maxDeliveries: -1 })],
    ['toPartition', 'UNKNOWN_PARTITION', () => admin.routes.move('t', ['g'], -1)],
    ['poisonPolicy', 'INVALID_REQUEST', () => subscription({ poisonPolicy: 'drop' })],
    ['group', 'INVALID_REQUEST', () => admin.routes.get('t', `${'x'.repeat(50)}\ud800`)],
    ['value', 'INVALID_ARGUMENT', () => subscriptions.setState('t', 's', 'g', 'a\ud800')],
    ['resolution.value', 'INVALID_ARGUMENT', () => replace({ value: 'a\ud800' })],
    [
      'resolution.headers[0].name',
      'INVALID_ARGUMENT',
      () => replace({ headers: [{ name: '\ud800', value: '' }] }),
    ],
    ['replicas', 'INVALID_ARGUMENT', () => admin.topics.alter('t', untyped({ replicas: 1 }))],
    ['leaseMs', 'INVALID_ARGUMENT', () => subscriptions.alter('t', 's', untyped({ leaseMs: 5000 }))],
  ])('names %s with %s (%#)', async (field, code, call) => {
    await expect(call()).rejects.toMatchObject({ code, outcome: 'not-applied', details: { field } });
  });

  it('refuses a misspelt option, and creates nothing', async () => {
    await expect(subscription({ retainUnraed: true })).rejects.toThrow(/retainUnraed.*"retainUnread"/);
    expect(await subscriptions.list('t')).toHaveLength(1);
  });
});

describe('wrong arguments of the test broker', () => {
  const wrong = [Symbol('wrong'), Object.create(null), ['5'], Number.NaN, true].map(untyped);

  it.each<[string, (value: never) => unknown]>([
    ['handlerWait', (value) => TestBroker.start({ handlerWait: value })],
    ['time', (value) => broker.advance(value)],
    ['code', async (value) => broker.failNext(value)],
    ['call', async (value) => broker.failNext('OVERLOADED', { call: value })],
    ['times', async (value) => broker.loseAnswer({ times: value })],
    ['topic', (value) => broker.expireLease(value, 's', 'g')],
    ['subscription', (value) => broker.expireLease('t', value, 'g')],
    ['group', (value) => broker.expireLease('t', 's', value)],
    ['consumer', (value) => broker.crashConsumer(value)],
    ['topic', (value) => broker.messages(value)],
    ['group', (value) => broker.messages('t', value)],
  ])('names %s (%#)', async (field, call) => {
    for (const value of wrong)
      await expect(call(value)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', details: { field } });
  });
});

describe('loose arguments whose meaning is clear', () => {
  it('takes digits, bigints, null, and -1 for unlimited retention', async () => {
    const given = {
      name: 42,
      partitions: '2',
      retentionBytes: 2n ** 31n,
      groupsMax: null,
    };
    expect(await topic({ ...given, retention: -1 })).toMatchObject({
      name: '42',
      partitions: 2,
      retentionBytes: 2 ** 31,
      groupsMax: 2_000_000,
      retentionMs: 0,
    });
  });

  it('leaves an undefined setting as it is, and sets a null one to its default', async () => {
    const retention = async (value: unknown) =>
      (await admin.topics.alter('t', untyped({ retention: value, groupsMax: 5 }))).retentionMs;
    expect([await retention(undefined), await retention(null)]).toEqual([60_000, 0]);
    const deliveries = async (maxDeliveries: unknown) =>
      (await subscriptions.alter('t', 's', untyped({ maxDeliveries, retainUnread: true }))).maxDeliveries;
    expect([await deliveries(undefined), await deliveries(null)]).toEqual([9, 5]);
  });
});
