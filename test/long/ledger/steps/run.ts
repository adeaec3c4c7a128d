/** `npm run soak -- ledger [--transfers N]`: see ledger.ts and audit.ts. */
import { parseArgs } from 'node:util';
import { audit } from './audit.ts';
import { ledger } from './ledger.ts';

const { values } = parseArgs({ options: { transfers: { type: 'string', default: '1000000' } } });
if (!/^[1-9]\d*$/.test(values.transfers)) throw new Error('--transfers needs a whole number above 0');
const transfers = Number(values.transfers);
const { books, ...faults } = await ledger(transfers, (line) =>
  console.log(`${process.uptime().toFixed(0)} s, ${line}`),
);
const result = audit(books, transfers);
console.log({ transfers, ...faults, ...result });
process.exitCode = result.problems.length === 0 ? 0 : 1;
