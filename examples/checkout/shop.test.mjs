/** The shop's rules on a broker inside the test. Its clock is virtual, so no test waits. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { TestBroker } from 'seriatim/testing';
import { Customer, openShop, Reply } from './shop.mjs';

/** @type {TestBroker} */
let broker;
/** @type {Awaited<ReturnType<typeof openShop>>} */
let shop;

beforeEach(async () => {
  broker = await TestBroker.start();
  shop = await openShop(broker.cluster, 15 * 60);
  void shop.work();
});
afterEach(() => broker.close());

/** @param {string} id @param {import('./shop.mjs').Message} value */
const call = (id, value) => shop.customers.call('checkout', { group: 'ann', value }, { id, schema: Reply });
const state = () => shop.customers.state('checkout', 'ann', Customer);

/** What the page would show. */
async function statuses() {
  await broker.drain();
  const seen = [];
  for await (const { value } of shop.customers.read({ group: 'ann', untilEnd: true }))
    if (value.type === 'update') seen.push(value.status);
  return seen;
}

test('a repeated payment is booked once, and gets the first reply', async () => {
  await call('key-1', { type: 'place', item: 'mug', note: '' });
  const paid = { ok: true, number: 1, status: 'paid' };
  assert.deepEqual(await call('key-2', { type: 'pay', number: 1 }), paid);
  await broker.restart();
  assert.deepEqual(await call('key-2', { type: 'pay', number: 1 }), paid);

  await broker.advance('1h');
  assert.deepEqual(await statuses(), ['placed', 'paid']);
  assert.deepEqual(await state(), { open: [], spentCents: 1400 });
});

test('an order expires after 15 minutes, and a late payment is refused', async () => {
  await call('key-1', { type: 'place', item: 'mug', note: '' });
  await broker.advance('14m');
  assert.deepEqual(await statuses(), ['placed']);
  await broker.advance('1m');
  assert.deepEqual(await statuses(), ['placed', 'expired']);

  const reply = await call('key-2', { type: 'pay', number: 1 });
  assert.deepEqual(reply, { ok: false, why: 'Order 1 is not open.' });
  assert.deepEqual(await state(), { open: [], spentCents: 0 });
});

test('a customer can have 20 open orders', async () => {
  const accepted = [];
  for (let count = 0; count < 21; count++)
    accepted.push((await call(`key-${count}`, { type: 'place', item: 'mug', note: '' })).ok);
  assert.equal(accepted.indexOf(false), 20);
});

test('a deleted customer has no messages, no state and no timer', async () => {
  await call('key-1', { type: 'place', item: 'mug', note: 'for Bob' });
  await broker.cluster.admin.groups.delete('customers', 'ann');

  await broker.advance('1h');
  assert.deepEqual(await broker.messages('customers'), []);
  assert.equal(await state(), undefined);
});
