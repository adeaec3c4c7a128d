/** `npm run soak -- outbox [--transactions N]`: see outbox-soak.ts and audit.ts. */
import { parseArgs } from 'node:util';
import { audit } from './audit.ts';
import { outboxSoak, TRANSACTIONS_MIN } from './outbox-soak.ts';

const { values } = parseArgs({ options: { transactions: { type: 'string', default: '100000' } } });
const total = Number(values.transactions);
if (!Number.isInteger(total) || total < TRANSACTIONS_MIN)
  throw new Error(`--transactions needs a whole number of at least ${TRANSACTIONS_MIN}`);
const { books, transactions, counts } = await outboxSoak(total, (line) =>
  console.log(`${process.uptime().toFixed(0)} s, ${line}`),
);
const problems = audit(books, transactions);
console.log({ seconds: Math.round(process.uptime()), ...counts, problems });
process.exitCode = problems.length === 0 ? 0 : 1;
