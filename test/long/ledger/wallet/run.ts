/** `npm run soak -- wallet [--minutes N]`: see wallet-soak.ts. */
import { parseArgs } from 'node:util';
import { walletSoak } from './wallet-soak.ts';

/** Visitors repeat requests of any age, and an entity remembers an id for an hour. */
const MINUTES_MAX = 50;
const PROBLEMS_SHOWN_MAX = 20;

const { values } = parseArgs({ options: { minutes: { type: 'string', default: '2' } } });
const minutes = Number(values.minutes);
if (!(minutes >= 0 && minutes <= MINUTES_MAX))
  throw new Error(`--minutes needs a number from 0 to ${MINUTES_MAX}`);
const { counts, problems } = await walletSoak(60 * minutes, (line) =>
  console.log(`${process.uptime().toFixed(0)} s, ${line}`),
);
console.log({ ...counts, problems: problems.length });
for (const problem of problems.slice(0, PROBLEMS_SHOWN_MAX)) console.log(problem);
process.exitCode = problems.length === 0 ? 0 : 1;
