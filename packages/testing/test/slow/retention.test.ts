import { OrderedProducer, RejectMessage } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const WEEK = 7 * 86_400_000;

/** The topic t has a week of retention, two partitions, and the subscription s. */
async function setUp() {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  await admin.topics.create({ name: 't', partitions: 2, retention: `${WEEK}ms` });
  await admin.subscriptions.create({ topic: 't', name: 's' });
  const producer = new OrderedProducer({ cluster });
  const send = (group: string, value: string) => producer.send('t', { group, value });
  const stored = async () => (await broker.messages('t')).map(({ value }) => `${value}`).sort();
  return { broker, admin, send, stored };
}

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

it('keeps the messages of a paused subscription until a week after its resume', async () => {
  const { broker, admin, send, stored } = await setUp();
  await admin.subscriptions.pause('t', 's');
  await send('g', 'created');
  await broker.advance('30d');
  await admin.subscriptions.resume('t', 's');
  await broker.advance('6d');
  expect(await stored()).toEqual(['created']);
  await broker.advance('2d');
  expect(await stored()).toEqual([]);
});

it('counts in all partitions what a shorter retention then removes', async () => {
  const { broker, admin, send, stored } = await setUp();
  for (const group of 'abc') await send(group, group);
  await admin.subscriptions.create({ topic: 't', name: 'late', start: 'latest' });
  await send('d', 'd');
  await broker.advance('1h');
  expect(await admin.topics.previewRetention({ topic: 't', retention: '7ms', retentionBytes: 0 })).toEqual({
    messages: 4,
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
