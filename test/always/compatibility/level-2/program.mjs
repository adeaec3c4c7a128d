// Written for commit c67531c.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import {
  Admin,
  Cluster,
  DEFAULT_PRODUCER_CONFIG,
  OrderedProducer,
  PartitionProducer,
  Reader,
  SubscriptionAdmin,
} from '@seriatim/client';

const cluster = new Cluster({ endpoints: `${process.env['SERIATIM_ENDPOINTS']}`.split(',') });
const topic = 'program-2';
const made = await new Admin({ cluster }).createTopic({
  name: topic,
  partitions: 1,
  replicas: 1,
  retentionMilliseconds: 86_400_000,
});
assert.equal(made.retentionMs, 86_400_000);

const subscriptions = new SubscriptionAdmin({ cluster });
const billing = await subscriptions.create({ topic, name: 'billing', holdMilliseconds: 20_000 });
assert.equal(billing.holdMilliseconds, 20_000);
const copy = await subscriptions.create({ ...billing, name: 'copy', holdMilliseconds: 5_000 });
assert.equal(copy.holdMilliseconds, 5_000);

assert.equal(DEFAULT_PRODUCER_CONFIG.withoutOrdered, 'refuse');
const producer = new OrderedProducer({ cluster, withoutOrdered: 'plain' });
await producer.send(topic, { messageGroup: 'a', value: 'created', timestamp: 1 });
await producer.sendOrderedMessages(topic, [{ messageGroup: 'a', value: 'paid' }]);
await producer.sendSettled(topic, [{ messageGroup: 'a', value: 'packed' }]);
await producer.sendMessageGroupBatch(topic, 'a', [{ value: 'sent', timestamp: 4 }]);
await producer.close();

const stored = [];
for await (const message of new Reader({ cluster }).read({ topic, untilEnd: true })) stored.push(message);
assert.deepEqual(
  stored.map(({ group, value, producerTimestamp }) => `${group} ${value} ${producerTimestamp}`),
  ['a created 1', 'a paid 0', 'a packed 0', 'a sent 4'],
);
const life = stored[0]?.life;
assert.ok(life !== undefined && life > 0);

const consumer = cluster.consumer({ topic, subscription: 'billing' });
const messages = consumer[Symbol.asyncIterator]();
const { value: first } = await messages.next();
assert.ok(first);
assert.equal(first.life, life);
/** @type {import('@seriatim/client').HoldToken} */
const seen = { epoch: 0, counter: 0 };
assert.ok(first.token.epoch > seen.epoch || first.token.counter > seen.counter);
first.ack();
await consumer.flush();
const { value: second } = await messages.next();

const losing = once(consumer.events, 'holdLost');
/** @type {import('@seriatim/client').HoldLostEvent[]} */
const lost = [];
consumer.events.on('holdLost', (event) => lost.push(event));
await subscriptions.rewindGroup(topic, 'billing', 'a', 1);
await losing;
assert.deepEqual(lost, [{ topic, partition: 0, group: 'a', life, code: 'GROUP_REWOUND' }]);
assert.equal(second?.signal.reason.code, 'HOLD_LOST');

(await messages.next()).value?.reject('no such customer');
await consumer.close();
const explained = await subscriptions.explainGroup(topic, 'billing', 'a');
assert.deepEqual([explained.state, explained.life], ['parked', life]);
const parked = [];
for await (const group of subscriptions.parkedGroups(topic, 'billing')) parked.push(group.life);
assert.deepEqual(parked, [life]);

await new PartitionProducer({ cluster }).send(topic, 0, [{ value: 'plain', timestamp: 5 }]);
const plain = new Reader({ cluster }).read({ topic, partition: 0, from: 4, untilEnd: true });
assert.equal((await plain.next()).value?.producerTimestamp, 5);
await plain.return();
cluster.close();
console.log('done');
