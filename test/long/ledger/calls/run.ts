/** `npm run soak -- calls [--calls N]`: see repeated-calls.ts. */
import { parseArgs } from 'node:util';
import { repeatedCalls } from './repeated-calls.ts';

/** With fewer calls, a kill may find none under way. */
const CALLS_MIN = 3_000;
const PROBLEMS_SHOWN_MAX = 20;

const { values } = parseArgs({ options: { calls: { type: 'string', default: '200000' } } });
const calls = Number(values.calls);
if (!Number.isInteger(calls) || calls < CALLS_MIN)
  throw new Error(`--calls needs a whole number of at least ${CALLS_MIN}`);
const { counts, problems } = await repeatedCalls(calls, (line) =>
  console.log(`${process.uptime().toFixed(0)} s, ${line}`),
);
console.log({ calls, ...counts, problems: problems.length });
for (const problem of problems.slice(0, PROBLEMS_SHOWN_MAX)) console.log(problem);
process.exitCode = problems.length === 0 ? 0 : 1;
