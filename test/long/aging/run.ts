/**
 * `npm run soak -- aging [--minutes 60] [--rate 1500] [--limit 1GiB] [--plot FILE.svg]`
 *
 * A shop's churn on three real nodes, each under a real memory limit. Counters start just below
 * 2^31 and 2^32. The run checks every step, and that the nodes and the client level off. No node
 * restarts, because that would hide a leak. In less than about 15 minutes, nothing is level yet.
 */
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { aging } from './aging.ts';
import { limitBytesOf, positiveNumber } from './arguments.ts';
import { requireVisibleLimit } from './memory-cgroup.ts';

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '60' },
    rate: { type: 'string', default: '1500' },
    limit: { type: 'string', default: '1GiB' },
    plot: { type: 'string' },
  },
});
const options = {
  minutes: positiveNumber('minutes', values.minutes),
  rate: positiveNumber('rate', values.rate),
  limitBytes: limitBytesOf(values.limit),
  plotFile: values.plot,
};
requireVisibleLimit(options.limitBytes);
// A wrong path must fail before the run.
if (values.plot !== undefined) writeFileSync(values.plot, '', { flag: 'a' });
const findings = await aging(options);
for (const { text, isGood } of findings) console.log(`${isGood ? 'ok    ' : 'FAILED'} ${text}`);
process.exit(findings.every(({ isGood }) => isGood) ? 0 : 1);
