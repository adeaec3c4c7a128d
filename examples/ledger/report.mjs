/** Waits until the ledger has no work left, and prints the balances and the receipts. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Account, openLedger } from './ledger.mjs';

const { cluster, accounts, receipts } = await openLedger();
async function idleAt() {
  const { partitions } = await cluster.admin.subscriptions.get('accounts', 'ledger');
  if (partitions.some((one) => one.code || one.unsettled > 0 || one.unsent > 0)) return null;
  if ((await cluster.admin.timers.list('accounts')).total > 0) return null;
  return partitions.map((one) => one.highWatermark).join();
}
for (;;) {
  const first = await idleAt();
  if (first !== null && first === (await idleAt())) break;
  await sleep(200);
}
for (const name of ['ann', 'bob'])
  console.log(name, Account.parse(await accounts.state('ledger', name)).cents);
for await (const { value } of receipts.read({ untilEnd: true })) console.log(value.id, value.result);
cluster.close();
