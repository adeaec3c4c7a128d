/** Tests the deadline of a payment in virtual time. It needs no nodes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestBroker } from 'seriatim/testing';
import { Account, openLedger } from './ledger.mjs';

test('a payment expires after 15 minutes', async (context) => {
  const broker = await TestBroker.start();
  context.after(() => broker.close());
  const { accounts, work } = await openLedger(broker.cluster);
  void work();
  await accounts.producer().send([
    { group: 'ann', value: { type: 'credit', cents: 1000 } },
    { group: 'ann', value: { type: 'pay', id: 'p1', to: 'bob', cents: 300 } },
  ]);
  await broker.drain();
  assert.equal(Account.parse(await accounts.state('ledger', 'ann')).cents, 700);
  await broker.restart();
  await broker.advance('15m');
  assert.equal(Account.parse(await accounts.state('ledger', 'ann')).cents, 1000);
  assert.equal((await broker.messages('receipts')).length, 1);
});
