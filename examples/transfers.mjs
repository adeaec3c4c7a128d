/**
 * Account transfers: each account is a message group, and its balance is the group's state. One
 * step debits the payer and emits the credit to the payee. A worker crashes on the way, and still
 * no money is lost or booked twice. See docs/build/steps.md.
 *
 *   npm start -- --no-demo     (in another terminal)
 *   node examples/transfers.mjs
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from 'seriatim';
import { z } from 'zod';

const endpoints = (process.env['SERIATIM_ENDPOINTS'] ?? '127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103').split(
  ',',
);
const names = Array.from({ length: 50 }, (_, account) => `account-${account}`);
const transfers = 2_000;
const opening = 1_000;

/** With `to`, an order to pay that account. Without it, a credit. */
const Entry = z.object({ cents: z.number(), to: z.string().optional() });
const Balance = z.number();

const cluster = new Cluster({ endpoints });
const accounts = cluster.topic(`transfers-${Date.now()}`, { schema: Entry });
await accounts.create({ partitions: 8, replicas: 3 });
await accounts.createSubscription('ledger', { steps: true, emitsTo: [accounts.name] });

const producer = accounts.producer();
const anyAccount = () => `account-${Math.floor(Math.random() * names.length)}`;
await producer.send(names.map((group) => ({ group, value: { cents: opening } })));
await producer.send(
  Array.from({ length: transfers }, () => ({
    group: anyAccount(),
    value: { cents: 1 + Math.floor(Math.random() * 40), to: anyAccount() },
  })),
);
await producer.close();

let runs = 0;
function startWorker() {
  const consumer = accounts.consumer({ subscription: 'ledger', state: Balance });
  const ended = consumer.run(({ value: { cents, to } }, step) => {
    const balance = step.state ?? 0;
    if (to === undefined) step.set(balance + cents);
    else if (balance >= cents) {
      step.set(balance - cents);
      step.emit(accounts, { group: to, value: { cents } });
    }
    if (++runs === transfers / 2) consumer.abort(); // as if the process had died
  });
  return { consumer, ended };
}
await startWorker().ended;
const second = startWorker();

/** The ends of the partitions, or null while there is work. */
async function idleAt() {
  const { partitions } = await cluster.admin.subscriptions.get(accounts.name, 'ledger');
  if (partitions.some(({ code, unsettled, unsent }) => code || unsettled > 0 || unsent > 0)) return null;
  return partitions.map(({ highWatermark }) => highWatermark).join();
}
// Partitions answer at different moments, so one look can miss a credit on its way.
for (;;) {
  const first = await idleAt();
  if (first !== null && first === (await idleAt())) break;
  await sleep(100);
}
await second.consumer.close();

/** @type {Map<string, number>} */
const replayed = new Map();
for await (const { group, value } of accounts.read({ untilEnd: true })) {
  const balance = (replayed.get(group) ?? 0) + (value.to === undefined ? value.cents : -value.cents);
  if (balance >= 0) replayed.set(group, balance);
}
let [total, wrong] = [0, 0];
for (const name of names) {
  const balance = await accounts.state('ledger', name, Balance);
  if (balance !== replayed.get(name)) wrong++;
  total += balance ?? 0;
}
cluster.close();

const expected = names.length * opening;
console.log(`${transfers} transfers between ${names.length} accounts, and one crash`);
console.log(`${wrong} balances wrong; the accounts hold ${total} together, as at the beginning: ${expected}`);
if (wrong > 0 || total !== expected) process.exitCode = 1;
