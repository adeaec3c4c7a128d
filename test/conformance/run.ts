/** The conformance run for one driver. It exits with 0 if the client passes, and 1 if it fails. */
import { parseArgs } from 'node:util';
import { play } from './runner/play.ts';
import { isNamed } from './runner/scenario.ts';
import { Testbed } from './runner/testbed.ts';
import { SCENARIOS } from './scenarios/index.ts';

const LOG_LINES_SHOWN = 8;

function refuse(mistake: string): never {
  console.error(
    `${mistake}\nUsage: npm run conformance -- [--only NAME[,NAME]] [--proxy] [--patience SECONDS] -- COMMAND…`,
  );
  console.error(`Scenarios:\n${SCENARIOS.map(({ name }) => `  ${name}`).join('\n')}`);
  process.exit(2);
}

function readArguments() {
  try {
    const options = {
      only: { type: 'string', multiple: true },
      proxy: { type: 'boolean' },
      patience: { type: 'string', default: '30' },
    } as const;
    return parseArgs({ options, allowPositionals: true });
  } catch (error) {
    return refuse((error as Error).message);
  }
}

const { values, positionals: command } = readArguments();
const { proxy = false } = values;
const only = values.only?.flatMap((words) => words.split(','));
const unknown = only?.find((word) => !SCENARIOS.some((scenario) => isNamed(scenario, word)));
if (unknown !== undefined) refuse(`No scenario or family is called "${unknown}".`);
const patienceSeconds = Number(values.patience);
if (!Number.isInteger(patienceSeconds) || patienceSeconds < 1)
  refuse('--patience needs a whole number above 0.');
if (command.length === 0) refuse('The command of the driver is missing.');
// npm runs a script in the clone, but the command is relative to the user's directory.
process.chdir(process.env['INIT_CWD'] ?? '.');

const testbed = await Testbed.start({ proxy });
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => void testbed.destroy().finally(() => process.exit(1)));
}
const counts = { passed: 0, failed: 0 };
try {
  await play(testbed, SCENARIOS, [{ name: 'driver', command, proxy, only, patienceSeconds }], (result) => {
    const { scenario, seconds, failure, log } = result;
    counts[failure === undefined ? 'passed' : 'failed']++;
    console.log(
      failure === undefined ? `ok   ${scenario} (${seconds.toFixed(1)} s)` : `FAIL ${scenario}: ${failure}`,
    );
    if (failure === undefined || log.trim() === '') return;
    for (const line of log.trimEnd().split('\n').slice(-LOG_LINES_SHOWN)) console.error(`     | ${line}`);
  });
} finally {
  await testbed.destroy();
}
console.log(`${counts.passed} passed, ${counts.failed} failed`);
process.exit(counts.failed === 0 ? 0 : 1);
