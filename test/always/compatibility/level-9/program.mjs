// Written for commit 18fd2396.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { CallError, Cluster } from '@seriatim/client';

const cluster = new Cluster({ endpoints: `${process.env['SERIATIM_ENDPOINTS']}`.split(',') });
const { groups, routes, subscriptions, timers, topics } = cluster.admin;
const producer = cluster.producer();

/** @param {() => Promise<boolean>} isDone */
async function until(isDone) {
  while (!(await isDone())) await sleep(20);
}

/**
 * @template Item
 * @param {AsyncIterable<Item>} items
 * @param {(item: Item) => string} describe
 */
async function listed(items, describe) {
  const texts = [];
  for await (const item of items) texts.push(describe(item));
  return texts;
}

// A send with an id is stored once.
const topic = 'program-9';
await topics.create({ name: topic, partitions: 2, idWindow: '1h' });
assert.equal((await topics.alter(topic, { idWindow: '2h' })).idWindowMs, 7_200_000);
const created = { group: 'a', value: 'created', timers: { unpaid: { after: '1h', value: 'expired' } } };
const first = await producer.send(topic, created, { id: 'create' });
const repeat = await producer.send(topic, created, { id: 'create' });
assert.deepEqual([repeat.duplicate, repeat.offset, repeat.sequence], [true, first.offset, 1]);
await assert.rejects(producer.send(topic, { group: 'a', value: 'other' }, { id: 'create' }), {
  code: 'ID_REUSED',
});
assert.deepEqual(
  (await timers.read(topic, 'a')).map(({ name }) => name),
  ['unpaid'],
);
assert.equal((await producer.cancelTimer(topic, { group: 'a', name: 'unpaid' })).cancelled, true);

// A read begins after a position, or with the newest messages.
/** @param {{ after?: string, last?: number }} start */
const read = (start) =>
  listed(cluster.reader().read({ topic, group: 'a', untilEnd: true, ...start }), ({ value }) => `${value}`);
for (const value of ['paid', 'shipped']) await producer.send(topic, { group: 'a', value });
assert.deepEqual(await read({ after: `${first.routeEpoch}:${first.sequence}` }), ['paid', 'shipped']);
assert.deepEqual(await read({ last: 1 }), ['shipped']);

await subscriptions.create({ topic, name: 'billing' });
await subscriptions.pause(topic, 'billing', { group: 'a' });
assert.deepEqual(
  await listed(groups.listWaiting(topic, 'billing'), ({ group, kind }) => `${group} ${kind}`),
  ['a paused'],
);

// A deleted group loses its messages and ids, and continues its sequence.
const deletion = await groups.delete(topic, 'a', { why: 'request 9' });
assert.deepEqual([deletion.existed, deletion.lastSequence], [true, 3]);
assert.deepEqual(await read({}), []);
assert.equal((await producer.send(topic, created, { id: 'create' })).sequence, 4);

// Calls and replies.
/** @type {import('@seriatim/client').StandardSchema<number, number>} */
const cents = {
  '~standard': {
    version: 1,
    validate: (value) => (typeof value === 'number' ? { value } : { issues: [{ message: 'no number' }] }),
  },
};
const name = 'program-9-accounts';
const accounts = cluster.topic(name, { schema: cents });
await accounts.create({ partitions: 1, groupTtl: '1s', cleanupInterval: '1s' });
await accounts.createSubscription('ledger', { steps: true, timersInOrder: true });
const stored = await producer.send(name, { group: 'ann', value: '100' }, { id: 'first' });
const ledger = accounts.consumer({ subscription: 'ledger', state: cents });
const booking = ledger.run(({ value }, step) => {
  if (value === 0) return;
  const balance = (step.state ?? 0) + value;
  step.set(balance);
  step.reply(balance);
});
assert.equal(await accounts.reply('ledger', { ...stored, group: 'ann' }, { schema: cents }), 100);
assert.equal(await accounts.call('ledger', { group: 'ann', value: 20 }, { timeout: '1m' }), 120);
assert.equal(await accounts.call('ledger', { group: 'ann', value: 100 }, { id: 'first' }), 100);
await assert.rejects(
  accounts.call('ledger', { group: 'ann', value: 0 }),
  (error) => error instanceof CallError && error.code === 'NO_REPLY' && error.receipt.sequence === 3,
);

// A group sleeps and wakes with its state.
await until(async () => (await routes.get(name, 'ann')).asleep);
assert.deepEqual(
  await listed(accounts.states('ledger', { prefix: 'a' }), ({ group, state }) => `${group} ${state}`),
  ['ann 120'],
);
assert.equal(`${await producer.call(name, 'ledger', { group: 'ann', value: '3' })}`, '123');
await ledger.close();
await booking;
await subscriptions.setState(name, 'ledger', 'ann', '7', { why: 'a correction' });
assert.equal(await accounts.state('ledger', 'ann'), 7);

await producer.close();
cluster.close();
console.log('done');
