/**
 * An application that uses only the SDK of another build. Variables: BUILD, and ENDPOINTS with
 * commas. Each round calls all accounts, and waits for the emits, the timers and a reader. It then
 * prints its number. A wrong answer or an error ends the program with exit code 1. After SIGTERM,
 * it reads all accounts again.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { until } from '../../../scripts/lib/node-process.mjs';

const { BUILD = '', ENDPOINTS = '' } = process.env;
const { Cluster, Reader } = await import(pathToFileURL(join(BUILD, 'packages/client/dist/index.js')).href);
const cluster = new Cluster({ endpoints: ENDPOINTS.split(',') });
const { subscriptions, topics } = cluster.admin;
const GROUPS = Array.from({ length: 20 }, (_, number) => `account-${number}`);

/** Services declare what they need at each start. */
async function declare() {
  for (const name of ['accounts', 'receipts']) await topics.create({ name, partitions: 3 });
  await subscriptions.create({ topic: 'accounts', name: 'ledger', steps: true, emitsTo: ['receipts'] });
  await subscriptions.ensure({ topic: 'receipts', name: 'mail', retryFor: '1h' });
}

let isStopping = false;
process.once('SIGTERM', () => {
  isStopping = true;
});
await declare();

const ledger = cluster.consumer({ topic: 'accounts', subscription: 'ledger', steps: true });
const booking = ledger.run(({ group, value }, step) => {
  if (`${value}` === 'due') return step.emit('receipts', { group, value: `${step.state}` });
  const balance = `${Number(`${step.state ?? 0}`) + 1}`;
  step.set(balance);
  step.reply(balance);
  step.setTimer('receipt', { after: '100ms', value: 'due' });
});

/** The last receipt of each account that the consumer has got, and that the reader has got. */
const [mailed, followed] = [new Map(), new Map()];
const mail = cluster.consumer({ topic: 'receipts', subscription: 'mail' });
const mailing = mail.run(({ group, value }) => {
  mailed.set(group, Math.max(mailed.get(group) ?? 0, Number(`${value}`)));
});

async function readInOrder(last, options) {
  for await (const { group, value } of new Reader({ cluster }).read({ topic: 'receipts', ...options })) {
    assert.equal(Number(`${value}`), (last.get(group) ?? 0) + 1, group);
    last.set(group, Number(`${value}`));
  }
}
void readInOrder(followed, {});

const producer = cluster.producer();
let round = 0;
while (!isStopping) {
  round++;
  const replies = await Promise.all(
    GROUPS.map((group) => producer.call('accounts', 'ledger', { group, value: 'pay' }, { id: `${round}` })),
  );
  assert.deepEqual(replies.map(Number), Array(GROUPS.length).fill(round));
  await until(`the receipts of round ${round}`, 60_000, () =>
    GROUPS.every((group) => mailed.get(group) === round && followed.get(group) === round),
  );
  console.log(round);
}

await declare();
const stored = new Map();
await readInOrder(stored, { untilEnd: true });
assert.deepEqual(stored, followed);
await Promise.all([producer.close(), ledger.close(), mail.close(), booking, mailing]);
process.exit(0);
