// Written for commit 22d8508. Its settings come from JSON, so some of them have loose types.
import assert from 'node:assert/strict';
import { Admin, Cluster, fakeMessage, Reader, RepairDesk, SubscriptionAdmin } from '@seriatim/client';

const settings = JSON.parse('{ "yes": 1, "no": 0, "order": 17, "user": 1000 }');
const cluster = new Cluster({ endpoints: `${process.env['SERIATIM_ENDPOINTS']}`.split(',') });
const topic = 'program-7';
const admin = new Admin({ cluster });
await admin.createTopic({ name: topic, partitions: 2, retentionMs: 86_400_000 });
assert.equal((await admin.alterTopic(topic, { groupsMax: 100 })).retentionMs, 86_400_000);

const subscriptions = new SubscriptionAdmin({ cluster });
const billing = await subscriptions.create({
  topic,
  name: 'billing',
  leaseMilliseconds: 20_000,
  retainUnread: settings.yes,
});
assert.deepEqual([billing.leaseMilliseconds, billing.retainUnread], [20_000, true]);
const copy = await subscriptions.create({ ...billing, name: 'copy', leaseMilliseconds: 5_000 });
assert.equal(copy.leaseMilliseconds, 5_000);
assert.equal((await subscriptions.alter(topic, 'copy', { retainUnread: settings.no })).retainUnread, false);

/** @type {import('@seriatim/client').StandardSchema<unknown, unknown>} */
const schema = { '~standard': { version: 1, validate: (value) => ({ value }) } };
const orders = cluster.topic(topic, { schema });
const producer = orders.producer();
await producer.send({ group: '17', value: { step: 1 }, producerTimestamp: 1 });
const withOwnField = { group: '17', value: { step: 2 }, timestamp: 2 };
await producer.send([withOwnField]);
await producer.close();

const { partition } = await admin.getRoute(topic, settings.order);
assert.equal(await admin.moveGroups(topic, ['17'], 1 - partition), 1);
const stamps = [];
const reading = new Reader({ cluster }).read({ topic, group: settings.order, untilEnd: settings.yes });
for await (const message of reading) stamps.push(message.producerTimestamp);
assert.deepEqual(stamps, [1, 0]);

const consumer = orders.consumer({ subscription: 'billing' });
consumer.events.on('parked', () => void consumer.close());
await consumer.run(async (message) => {
  assert.equal(message.token.routeEpoch, message.routeEpoch);
  if (message.sequence === 1) await message.ackAndWait();
  else message.reject('no such customer');
});
const explained = await subscriptions.explainGroup(topic, 'billing', settings.order);
assert.deepEqual([explained.state, explained.settledSequence], ['parked', 1]);
const preview = await subscriptions.reset(topic, 'billing', 'latest', { dryRun: settings.yes });
assert.equal(preview.generation, billing.generation);
await subscriptions.resolveGroup(topic, 'billing', '17', { type: 'skip' }, { who: settings.user });
assert.equal((await subscriptions.actions(topic, 'billing'))[0]?.who, '1000');
assert.ok((await new RepairDesk({ cluster }).repairs()).every((repair) => repair.topic !== topic));

assert.equal(fakeMessage({ group: 'a', value: 'x', timestamp: 3 }).producerTimestamp, 0);
cluster.close();
console.log('done');
