/** Sends a list of entries, each once. After a crash or an error, run it again. */
import { openLedger } from './ledger.mjs';

/** @type {{ group: string, value: import('zod').infer<typeof import('./ledger.mjs').Entry> }[]} */
const input = [
  { group: 'ann', value: { type: 'credit', cents: 1000 } },
  { group: 'ann', value: { type: 'pay', id: 'p1', to: 'bob', cents: 300 } },
  { group: 'ann', value: { type: 'confirm', id: 'p1' } },
];
const { cluster, accounts } = await openLedger();
const producer = accounts.producer({ producerName: 'feed' }); // one name for each list
const positions = await producer.positions([...new Set(input.map(({ group }) => group))]);
const stored = new Map(positions.map((one) => [one.group, one.lastProducerSequence]));
const missing = input.filter(({ group }) => {
  const left = stored.get(group) ?? 0;
  stored.set(group, left - 1);
  return left <= 0;
});
while (missing.length > 0) await producer.send(missing.splice(0, 1000));
await producer.close();
cluster.close();
