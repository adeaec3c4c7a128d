import { type NewSubscription, OrderedProducer, RejectMessage } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const WEEK = 7 * 86_400_000;

/** The topic t has a week of retention, two partitions, and the subscription s. */
async function setUp(settings: Partial<NewSubscription> = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  await admin.topics.create({ name: 't', partitions: 2, retention: `${WEEK}ms` });
  await admin.subscriptions.create({ topic: 't', name: 's', ...settings });
  const producer = new OrderedProducer({ cluster });
  const send = (group: string, value: string) => producer.send('t', { group, value });
  const stored = async () => (await broker.messages('t')).map(({ value }) => `${value}`).sort();
  return { broker, admin, send, stored };
}

it('gives all 1,000 messages to a worker that was down for three retention periods', async () => {
  const { broker, stored } = await setUp();
  const producer = broker.cluster.producer();
  const sent = Array.from({ length: 1_000 }, (_, at) => ({ group: `g${at % 10}`, value: `${at}` }));
  await producer.send('t', sent.slice(0, 500));
  await broker.advance(2 * WEEK);
  await producer.send('t', sent.slice(500));
  await broker.advance(WEEK);
  const handled: typeof sent = [];
  void broker.cluster
    .consumer({ topic: 't', subscription: 's' })
    .run(({ group, value }) => void handled.push({ group, value: `${value}` }));
  await broker.drain();
  const byGroup = (messages: typeof sent) => messages.toSorted((a, b) => a.group.localeCompare(b.group));
  expect(byGroup(handled)).toEqual(byGroup(sent));
  await broker.advance('1h');
  expect(await stored()).toEqual([]);
});

it('keeps a parked group that moved for a month, says so, and delivers it after a retry', async () => {
  const { broker, admin, send, stored } = await setUp();
  const handled: string[] = [];
  let isFixed = false;
  const consumer = broker.cluster.consumer({ topic: 't', subscription: 's' });
  for (const name of ['connected', 'failed', 'parked'] as const) consumer.events.on(name, () => {});
  void consumer.run(({ value }) => {
    if (!isFixed) throw new RejectMessage('no such customer');
    handled.push(`${value}`);
  });
  const { partition } = await send('g', 'created');
  await broker.drain();
  await admin.routes.move('t', ['g'], 1 - partition);
  await send('g', 'paid');
  await broker.advance('30d');
  expect(await stored()).toEqual(['created', 'paid']);
  const { findings } = await admin.cluster.overview();
  expect(findings.map(({ problem }) => problem).join()).toContain('keeps 2 messages beyond the retention');
  isFixed = true;
  await admin.groups.resolve('t', 's', 'g', { type: 'retry' });
  await broker.advance('1m');
  expect([handled, await stored()]).toEqual([['created', 'paid'], []]);
});

it('keeps the messages of a paused subscription until it has handled them', async () => {
  const { broker, admin, send, stored } = await setUp();
  await admin.subscriptions.pause('t', 's');
  await send('g', 'created');
  await broker.advance('30d');
  await admin.subscriptions.resume('t', 's');
  await broker.advance('8d');
  expect(await stored()).toEqual(['created']);
  void broker.cluster.consumer({ topic: 't', subscription: 's' }).run(() => {});
  await broker.advance('1m');
  expect(await stored()).toEqual([]);
});

it('counts in all partitions what a shorter retention then removes', async () => {
  const { broker, admin, send, stored } = await setUp({ retainUnread: false });
  for (const group of 'abc') await send(group, group);
  await admin.subscriptions.create({ topic: 't', name: 'late', start: 'latest', retainUnread: false });
  await send('d', 'd');
  await broker.advance('1h');
  expect(await admin.topics.previewRetention({ topic: 't', retention: '7ms', retentionBytes: 0 })).toEqual({
    messages: 4,
    fullBacklogs: [],
    unsettled: expect.arrayContaining([
      { subscription: 's', messages: 4 },
      { subscription: 'late', messages: 1 },
    ]),
  });
  expect(await stored()).toHaveLength(4);
  await admin.topics.alter('t', { retention: '7ms' });
  await broker.advance('1m');
  expect(await stored()).toEqual([]);
});
