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

it('sets retryFor, keeps it through another change, and turns it off', async () => {
  await using broker = await TestBroker.start();
  const { subscriptions, topics } = broker.cluster.admin;
  await topics.create({ name: 't', partitions: 1 });
  await subscriptions.create({ topic: 't', name: 's' });
  const times: number[] = [];
  for (const changes of [{ retryFor: '3d' }, { maxDeliveries: 2 }, { retryFor: 0 }] as const)
    times.push((await subscriptions.alter('t', 's', changes)).retryForMilliseconds ?? 0);
  expect(times).toEqual([3 * DAY, 3 * DAY, 0]);
});
