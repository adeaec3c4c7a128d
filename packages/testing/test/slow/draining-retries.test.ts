/** `drain` in a subscription that retries for a time. */
import { expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

async function setUp(retryFor: string) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 't', partitions: 1 });
  await cluster.admin.subscriptions.create({
    topic: 't',
    name: 's',
    retryFor,
    backoff: 100,
    backoffMax: 100,
  });
  await cluster.producer().send('t', { group: 'a', value: 'x' });
  const partner = { isDown: true, calls: 0 };
  const parked: string[] = [];
  const consumer = cluster.consumer({ topic: 't', subscription: 's' });
  consumer.events.on('failed', () => {}).on('parked', ({ group }) => parked.push(group));
  void consumer.run(() => {
    partner.calls++;
    if (partner.isDown) throw new Error('HTTP 503');
  });
  return { broker, parked, partner };
}

it('waits until the time is over, and the consumer reports the parked group', async () => {
  const { broker, parked, partner } = await setUp('5s');
  await broker.drain();
  expect(parked).toEqual(['a']);
  expect(partner.calls).toBeGreaterThan(20);
});

it('gives up on endless retries, and succeeds when their cause is gone', async () => {
  const { broker, partner } = await setUp('forever');
  await expect(broker.drain()).rejects.toThrow('group "a" of subscription s has failed 20 times');
  await expect(broker.drain()).rejects.toMatchObject({ code: 'DEADLINE' });
  partner.isDown = false;
  await broker.drain();
  expect(partner.calls).toBe(22);
});
