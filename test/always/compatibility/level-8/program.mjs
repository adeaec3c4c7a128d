// Written for commit cb7c6bed.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, Postpone, SeriatimError } from '@seriatim/client';

const cluster = new Cluster({ endpoints: `${process.env['SERIATIM_ENDPOINTS']}`.split(',') });
const { groups, routes, subscriptions, timers, topics } = cluster.admin;
const producer = cluster.producer();

/** @param {() => Promise<boolean>} isDone */
async function until(isDone) {
  while (!(await isDone())) await sleep(20);
}

// Sends and timers.
const topic = 'program-8';
await topics.create({ name: topic, partitions: 2, retention: '7d' });
assert.equal((await topics.alter(topic, { groupsMax: 100 })).retentionMs, 604_800_000);
const unpaid = { after: '1h', value: 'expired' };
await producer.send(topic, { group: 'a', value: 'created', timers: { unpaid } });
await producer.schedule(topic, { group: 'b', name: 'later', at: Date.now() + 86_400_000, value: 'never' });
assert.deepEqual(
  (await timers.list(topic)).timers.map(({ group, name }) => `${group} ${name}`),
  ['a unpaid', 'b later'],
);
await assert.rejects(
  producer.send(topic, { group: 'a', value: 'twice' }, { expectedSequence: 0 }),
  (error) => error instanceof SeriatimError && error.code === 'SEQUENCE_CONFLICT',
);
const paid = await producer.send(topic, { group: 'a', value: 'paid', timers: { unpaid: null } });
assert.equal(paid.sequence, 2);
assert.equal(await timers.cancel(topic, 'b', 'later'), true);
await producer.cancelTimer(topic, { group: 'b', name: 'later' });
assert.equal((await timers.list(topic)).total, 0);
assert.equal(await routes.move(topic, ['a'], 1 - paid.partition), 1);
await producer.schedule(topic, { group: 'a', name: 'remind', after: '50ms', value: 'reminder' });

// A postponed message comes again, and counts no failure. A rejected one parks its group.
await subscriptions.create({ topic, name: 'billing', lease: '20s', maxDeliveries: 1 });
const billing = cluster.consumer({ topic, subscription: 'billing' });
/** @type {string[]} */
const handled = [];
billing.events.on('parked', () => void billing.close());
await billing.run((message) => {
  handled.push(`${message.sequence} ${message.value} ${message.attempt}`);
  if (handled.length === 1) throw new Postpone('50ms', 'the bank is busy');
  if (message.timer?.name === 'remind') message.reject('no address');
});
assert.deepEqual(handled, ['1 created 1', '1 created 1', '2 paid 1', '3 reminder 1']);
assert.equal((await groups.get(topic, 'billing', 'a')).state, 'parked');
await groups.resolve(topic, 'billing', 'a', { type: 'skip' }, { who: 'ann' });
assert.equal((await subscriptions.listActions(topic, 'billing'))[0]?.who, 'ann');

// Steps on typed topics.
/** @type {import('@seriatim/client').StandardSchema<number, number>} */
const cents = {
  '~standard': {
    version: 1,
    validate: (value) => (typeof value === 'number' ? { value } : { issues: [{ message: 'no number' }] }),
  },
};
const accounts = cluster.topic('program-8-accounts', { schema: cents });
const balances = cluster.topic('program-8-balances', { schema: cents });
await accounts.create({ partitions: 1 });
await balances.create({ partitions: 1 });
await accounts.createSubscription('ledger', { steps: true, emitsTo: ['program-8-balances'] });
const deposits = accounts.producer();
await deposits.send([
  { group: 'ann', value: 100 },
  { group: 'ann', value: 20 },
  { group: 'bob', value: 7 },
  { group: 'bob', value: 0 },
]);
await deposits.close();
const ledger = accounts.consumer({ subscription: 'ledger', state: cents });
const booking = ledger.run(({ group, value }, step) => {
  if (value === 0) return step.clear();
  const balance = (step.state ?? 0) + value;
  step.set(balance);
  if (group === 'ann') step.emit(balances, { group, value: balance });
  if (value === 100) step.setTimer('fee', { after: '1h', value: -1 });
  if (value === 20) {
    step.cancelTimer('fee');
    step.setTimer('interest', { after: '50ms', value: 3 });
  }
});
await until(async () => (await accounts.state('ledger', 'ann')) === 123);
await until(async () => {
  const { partitions } = await subscriptions.get('program-8-accounts', 'ledger');
  return partitions.every(({ code, unsettled, unsent }) => !code && unsettled === 0 && unsent === 0);
});
await ledger.close();
await booking;
assert.equal(await accounts.state('ledger', 'bob'), undefined);
assert.equal((await timers.list('program-8-accounts')).total, 0);
const emitted = [];
for await (const { value } of balances.read({ untilEnd: true })) emitted.push(value);
assert.deepEqual(emitted, [100, 120, 123]);

// A group that has slept continues its sequence.
await topics.create({ name: 'program-8-idle', partitions: 1, groupTtl: '1s', cleanupInterval: '1s' });
await producer.send('program-8-idle', { group: 'a', value: 'before' });
await until(async () => (await routes.get('program-8-idle', 'a')).asleep);
assert.equal((await producer.send('program-8-idle', { group: 'a', value: 'after' })).sequence, 2);

await producer.close();
cluster.close();
console.log('done');
