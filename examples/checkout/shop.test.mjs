/** The shop's rules on a broker inside the test. Its clock is virtual, so no test waits. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { TestBroker } from 'seriatim/testing';
import { openShop, updateOf } from './shop.mjs';

/** @type {TestBroker} */
let broker;
/** @type {Awaited<ReturnType<typeof openShop>>} */
let shop;

beforeEach(async () => {
  broker = await TestBroker.start();
  shop = await openShop(broker.cluster, 15 * 60);
});
afterEach(() => broker.close());

const place = () => shop.customers.of('ann').place({ item: 'mug' });
const pay = () => shop.customers.of('ann').pay({ number: 1 }, { id: 'key-1' });
const state = () => shop.customers.state('ann');

/** What the page would show. */
async function statuses() {
  await broker.drain();
  return (await broker.messages('shop')).flatMap((message) => updateOf(message)?.status ?? []);
}

test('a repeated payment is booked once, and gets the first reply', async () => {
  await place();
  const paid = { number: 1, status: 'paid' };
  assert.deepEqual(await pay(), paid);
  await broker.restart();
  assert.deepEqual(await pay(), paid);

  await broker.advance('1h');
  assert.deepEqual(await statuses(), ['placed', 'paid']);
  assert.deepEqual(await state(), { open: [], spentCents: 1400 });
});

test('an order expires after 15 minutes, and a late payment is refused', async () => {
  await place();
  await broker.advance('14m');
  assert.deepEqual(await statuses(), ['placed']);
  await broker.advance('1m');
  assert.deepEqual(await statuses(), ['placed', 'expired']);

  await assert.rejects(pay(), { message: 'Order 1 is not open.' });
  assert.deepEqual(await state(), { open: [], spentCents: 0 });
});

test('a customer can have 20 open orders', async () => {
  for (let count = 0; count < 20; count++) await place();
  await assert.rejects(place(), /You have 20 open orders/);
});

test('a deleted customer has no messages, no state and no timer', async () => {
  await place();
  await broker.cluster.admin.groups.delete('shop', 'ann');

  await broker.advance('1h');
  assert.deepEqual(await broker.messages('shop'), []);
  assert.deepEqual(await state(), { open: [], spentCents: 0 });
});
