import { expect, it } from 'vitest';
import { checkOutage } from '../../../testkit/src/consumers/outage-scenario.ts';
import { TestBroker } from '../../src/index.ts';

const DAY = 86_400_000;

it('delivers all in order after half of 1,000 customers were down for twice the retention', async () => {
  await using broker = await TestBroker.start();
  const pass = (milliseconds: number) => broker.advance(milliseconds);
  await checkOutage({ cluster: broker.cluster, customers: 1_000, dayMilliseconds: DAY, pass }, 1);
  expect(await broker.messages('hooks')).toEqual([]);
});

it('needs no option and no operator when a partner is down for 20 minutes for half of 1,000 groups', async () => {
  await using broker = await TestBroker.start();
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 'hooks' });
  await cluster.admin.subscriptions.create({ topic: 'hooks', name: 'post' });
  const groups = Array.from({ length: 1_000 }, (_, at) => `customer-${at}`);
  const down = new Set(groups.filter((_, at) => at % 2 === 0));
  const arrived = new Map(groups.map((group) => [group, '']));
  const consumer = cluster.consumer({ topic: 'hooks', subscription: 'post' });
  consumer.events.on('failed', () => {});
  void consumer.run(({ group, value }) => {
    if (down.has(group)) throw new Error('HTTP 503');
    arrived.set(group, `${arrived.get(group)}${value}`);
  });
  const producer = cluster.producer();
  for (const value of 'abcd') {
    await producer.send(
      'hooks',
      groups.map((group) => ({ group, value })),
    );
    await broker.advance('5m');
  }
  expect([...arrived.values()]).toEqual(groups.map((group) => (down.has(group) ? '' : 'abcd')));
  down.clear();
  await broker.advance('1m');
  expect([...arrived.values()]).toEqual(groups.map(() => 'abcd'));
  expect(await broker.parked()).toEqual([]);
}, 180_000);

it('sets retryFor, keeps it through another change, and turns it off', async () => {
  await using broker = await TestBroker.start();
  const { subscriptions, topics } = broker.cluster.admin;
  await topics.create({ name: 't', partitions: 1 });
  await subscriptions.create({ topic: 't', name: 's' });
  const times: number[] = [];
  for (const changes of [{ retryFor: '3d' }, { lease: '1m' }, { retryFor: 0 }] as const)
    times.push((await subscriptions.alter('t', 's', changes)).retryForMilliseconds ?? 0);
  expect(times).toEqual([3 * DAY, 3 * DAY, 0]);
});
