/** `Cluster` as the one entry point, and durations as texts, against the test broker. */
import * as client from '@seriatim/client';
import { describe, expect, it } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const DAY = 86_400_000;
const billing = { topic: 'orders', subscription: 'billing' };

async function start(): Promise<TestBroker> {
  const broker = await TestBroker.start({ handlerWait: '1s' });
  await broker.cluster.admin.topics.create({ name: 'orders', partitions: 2 });
  await broker.cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing' });
  return broker;
}

describe('a cluster', () => {
  it('sends, parks, resolves and reads, also through destructured calls', async () => {
    await using broker = await start();
    const { cluster } = broker;
    const { get, resolve } = cluster.admin.groups;
    const producer = cluster.producer();
    await producer.send(
      'orders',
      ['bad', 'good'].map((value) => ({ group: 'g', value })),
    );
    await producer.close();
    const handled: string[] = [];
    const consumer = cluster.consumer(billing);
    for (const event of ['failed', 'parked'] as const) consumer.events.on(event, () => {});
    void consumer.run(({ value }) => {
      if (`${value}` === 'bad') throw new client.RejectMessage('it is bad');
      handled.push(`${value}`);
    });
    await broker.drain();
    expect((await get('orders', 'billing', 'g')).state).toBe('parked');
    await resolve('orders', 'billing', 'g', { type: 'skip' });
    await broker.drain();
    expect(handled).toEqual(['good']);

    await cluster.partitionProducer().send('orders', 1, [{ value: 'plain' }]);
    const read: string[] = [];
    for await (const { value } of cluster.reader().read({ topic: 'orders', untilEnd: true }))
      read.push(`${value}`);
    expect(read.sort()).toEqual(['bad', 'good', 'plain']);
  });

  it('refuses an option of a producer that belongs to the cluster', async () => {
    await using broker = await start();
    expect(() => broker.cluster.producer({ endpoints: ['other:1'] } as object)).toThrow('endpoints: no such');
  });
});

describe('a duration as a text', () => {
  it('sets and alters topics and subscriptions, whose results stay numbers', async () => {
    await using broker = await start();
    const { topics, subscriptions } = broker.cluster.admin;
    const topic = await topics.create({
      name: 't',
      retention: '7d',
      groupTtl: '48h',
      cleanupInterval: '15m',
    });
    expect(topic).toMatchObject({ retentionMs: 7 * DAY, groupTtlMs: 2 * DAY, cleanupIntervalMs: 900_000 });
    const altered = await topics.alter('t', { retention: '1d', groupTtl: undefined });
    expect(altered).toMatchObject({ retentionMs: DAY, groupTtlMs: 2 * DAY });
    expect(await topics.alter('t', { retention: -1 })).toMatchObject({ retentionMs: 0 });
    await topics.previewRetention({ topic: 't', retention: '1h', retentionBytes: 0 });

    const created = await subscriptions.create({
      topic: 't',
      name: 's',
      lease: '2m',
      backoff: '500ms',
      backoffMax: 9_000,
    });
    expect(created).toMatchObject({
      leaseMilliseconds: 120_000,
      backoffMilliseconds: 500,
      backoffMaxMilliseconds: 9_000,
    });
    expect(await subscriptions.alter('t', 's', { lease: '5s' })).toMatchObject({
      leaseMilliseconds: 5_000,
      backoffMilliseconds: 500,
    });
  });

  it('limits a call and a producer', async () => {
    await using broker = await start();
    const { cluster } = broker;
    broker.failNext('OVERLOADED', { times: Number.POSITIVE_INFINITY });
    broker.failNext('OVERLOADED', { times: Number.POSITIVE_INFINITY, call: 'ListTopics' });
    const calls = [
      () => cluster.admin.topics.list({ timeout: '3s' }),
      () =>
        cluster.retrying('ListTopics', { timeout: '3s' }, ({ connection }) =>
          connection.call('ListTopics', {}, 100),
        ),
      () => cluster.producer({ timeout: '3s' }).send('orders', { group: 'g', value: 'v' }),
      () => cluster.producer().send('orders', { group: 'g', value: 'v' }, { timeout: '3s' }),
    ];
    for (const call of calls) {
      const began = broker.now;
      await expect(call()).rejects.toBeInstanceOf(client.SeriatimError);
      expect(Math.round((broker.now - began) / 1_000)).toBe(3);
    }
  });

  it('sets the pauses of a cluster', async () => {
    await using broker = await TestBroker.start();
    const cluster = new client.Cluster({ ...broker.clientOptions, backoff: { max: '2s' } });
    cluster.close();
    expect(cluster.backoff).toEqual({ first: 20, max: 2_000 });
  });

  it('delays a failed message', async () => {
    await using broker = await start();
    await broker.cluster.producer().send('orders', { group: 'g', value: 'v' });
    const attempts: number[] = [];
    void broker.cluster.consumer({ ...billing, linger: '1ms' }).run(
      (message) => {
        attempts.push(message.attempt);
        message.extend('1m');
        if (message.attempt === 1) message.nack({ delay: '15m' });
      },
      { close: '5s', handlerTimeout: '1m', handlerWarning: '30s' },
    );
    await broker.advance('14m');
    expect(attempts).toEqual([1]);
    await broker.advance('2m');
    expect(attempts).toEqual([1, 2]);
  });
});

describe('a duration without a unit', () => {
  it.for(['retention', 'groupTtl', 'cleanupInterval', 'idWindow'])(
    'is refused as the %s of a topic',
    async (field) => {
      await using broker = await start();
      const { topics } = broker.cluster.admin;
      const before = await topics.list();
      for (const value of [7, 0.5, 7n]) {
        const refusal = {
          code: 'INVALID_ARGUMENT',
          message: expect.stringContaining('has no unit; give a text such as "7d"'),
          details: { field },
        };
        await expect(topics.alter('orders', { [field]: value })).rejects.toMatchObject(refusal);
        await expect(topics.create({ name: 't', [field]: value })).rejects.toMatchObject(refusal);
      }
      expect(await topics.list()).toEqual(before);
      for (const value of [0, null]) {
        expect(await topics.alter('orders', { [field]: '12h' })).toHaveProperty(`${field}Ms`, DAY / 2);
        expect(await topics.alter('orders', { [field]: value })).toEqual(before[0]);
      }
    },
  );

  it('is refused as a change of retention, also in a preview', async () => {
    await using broker = await start();
    const { topics } = broker.cluster.admin;
    await expect(topics.alter('orders', { retention: 7 as never })).rejects.toThrow('has no unit');
    const limits = { topic: 'orders', retentionBytes: 0 };
    await expect(topics.previewRetention({ ...limits, retention: 7 as never })).rejects.toThrow(
      'has no unit',
    );
  });
});

describe('a wrong duration from plain JavaScript', () => {
  const message = client.fakeMessage({ group: 'g', value: 'v' });
  const calls: readonly (readonly [string, (cluster: client.Cluster, value: string) => unknown])[] = [
    ['retention', ({ admin }, retention) => admin.topics.alter('orders', { retention })],
    ['groupTtl', ({ admin }, groupTtl) => admin.topics.alter('orders', { groupTtl })],
    ['lease', ({ admin }, lease) => admin.subscriptions.alter('orders', 'billing', { lease })],
    ['timeout', ({ admin }, timeout) => admin.nodes.list({ timeout })],
    ['linger', (cluster, linger) => cluster.producer({ linger })],
    [
      'timeout',
      (cluster, timeout) => cluster.producer().send('orders', { group: 'g', value: 'v' }, { timeout }),
    ],
    ['timeout', (cluster, timeout) => cluster.producer().close({ timeout })],
    ['poll', (cluster, poll) => cluster.consumer({ ...billing, poll })],
    ['close', (cluster, close) => cluster.consumer(billing).run(() => {}, { close })],
    ['timeout', (cluster, timeout) => cluster.reader().read({ topic: 'orders', timeout }).next()],
    ['delay', (_, delay) => message.nack({ delay })],
    ['handlerWait', (_, handlerWait) => TestBroker.start({ handlerWait })],
  ];

  it.for(calls)('fails the call, and the error names %s', async ([field, call]) => {
    await using broker = await start();
    for (const value of ['30', '', '1.5s', '5 s', '-1s', '5S', '2w', `${2 ** 53}d`, true, {}, Number.NaN]) {
      await expect((async () => call(broker.cluster, value as string))(), `${value}`).rejects.toMatchObject({
        code: 'INVALID_ARGUMENT',
        details: { field },
      });
    }
  });

  it('says which units exist, and which name a duration has', async () => {
    await using broker = await start();
    const { list } = broker.cluster.admin.topics;
    await expect(list({ timeout: '30' })).rejects.toThrow(
      'timeout: "30" is not a whole number with a unit: ms, s, m, h or d',
    );
    await expect(list({ timeoutMilliseconds: 5_000 } as object)).rejects.toThrow(
      'timeoutMilliseconds: no such option; the nearest known one is "timeout"',
    );
  });
});
