/**
 * `npm run bench -- accounts`: fills a topic with accounts that have a state and sleep, and then
 * runs the phases. It needs Linux. It ends with 1 if a result is wrong, but not if it is slow.
 *
 * - `--accounts N`, `--partitions N`: the size of the topic
 * - `--plain`: groups without steps, states and timers
 * - `--skip PHASE,…`: leaves out some of `timers`, `latency`, `restart`, `wake` and `rates`
 * - `--keep DIRECTORY`: keeps the data there. A later run takes its accounts, and does not fill.
 * - `--timer-wait SECONDS`: the time from setting the first timer until it is due
 */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { SPREAD_LEADERS } from '../../test/long/ledger/steps/step-cluster.ts';
import { ProcessCluster } from '../../test/support/process-cluster.ts';
import { installProbe } from '../support/probe.ts';
import { Accounts } from './accounts.ts';
import { fill } from './fill.ts';
import { loadFilled, saveFilled } from './filled-topic.ts';
import { compareRates } from './new-groups.ts';
import { SleepingTimers } from './sleeping-timers.ts';
import { measureLatency, randomAccounts, restart, startNodes, wake } from './waking.ts';

const PHASES = ['timers', 'latency', 'restart', 'wake', 'rates'];
const ACCOUNTS_MIN = 10_000;
const TIMER_PART = 0.1;
const WOKEN_PART = 0.01;
const TIMED_ACCOUNTS_MAX = 2_000;
/** A phase gets this long for 10,000,000 accounts. With less time left, the timers come first. */
const PHASE_SECONDS = 60;

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: {
    accounts: text,
    partitions: text,
    plain: { type: 'boolean', default: false },
    skip: text,
    keep: text,
    'timer-wait': text,
  },
});

function count(name: 'accounts' | 'partitions' | 'timer-wait', least: number): number | undefined {
  if (values[name] === undefined) return undefined;
  const value = Number(values[name]);
  if (!Number.isInteger(value) || value < least)
    throw new Error(`--${name} needs a whole number from ${least} on`);
  return value;
}

const skipped = values.skip?.split(',') ?? [];
if (skipped.some((name) => !PHASES.includes(name)))
  throw new Error(`--skip needs some of ${PHASES.join(', ')}`);
const runs = (phase: string): boolean => !skipped.includes(phase);
const timerWaitSeconds = count('timer-wait', 1);
const keptIn = values.keep === undefined ? undefined : resolve(process.env['INIT_CWD'] ?? '', values.keep);
const filled = keptIn === undefined ? undefined : loadFilled(keptIn);
const shape = {
  count: count('accounts', ACCOUNTS_MIN) ?? filled?.shape.count ?? 10_000_000,
  partitions: count('partitions', 1) ?? filled?.shape.partitions ?? 8,
  hasSteps: !values.plain && (filled?.shape.hasSteps ?? true),
};
if (filled !== undefined && JSON.stringify(filled.shape) !== JSON.stringify(shape))
  throw new Error(`${keptIn} has other accounts: ${JSON.stringify(filled.shape)}`);

await installProbe();
const nodes = await ProcessCluster.prepare({ settings: SPREAD_LEADERS, keptIn });
const accounts = new Accounts(nodes, shape);
try {
  await startNodes(nodes);
  if (filled === undefined) {
    await accounts.create();
    await fill(accounts);
    if (keptIn !== undefined) saveFilled(keptIn, { shape, ends: await accounts.ends() });
  } else await accounts.reopen(filled.ends);
  await runPhases();
} finally {
  accounts.close();
  await nodes.destroy();
  for (const problem of [...accounts.problems, ...nodes.unexpectedEnds]) console.log(`WRONG: ${problem}`);
}
if (accounts.problems.length + nodes.unexpectedEnds.length > 0) process.exitCode = 1;
else console.log('all results are right');

/** The timers wait during the other phases. Each account is woken by one phase at most. */
async function runPhases(): Promise<void> {
  const draw = randomAccounts(shape.count);
  const timers =
    runs('timers') && shape.hasSteps
      ? await SleepingTimers.set(accounts, Math.round(TIMER_PART * shape.count), timerWaitSeconds)
      : undefined;
  const makeRoom = async (seconds = (PHASE_SECONDS * shape.count) / 10_000_000): Promise<void> =>
    timers?.awaitIfDueWithin(seconds);
  if (runs('latency')) {
    await makeRoom();
    await measureLatency(accounts, draw(Math.min(TIMED_ACCOUNTS_MAX, Math.round(WOKEN_PART * shape.count))));
  }
  if (runs('restart')) {
    await makeRoom();
    await restart(accounts, draw(shape.partitions));
  }
  if (runs('wake')) await wake(accounts, draw(Math.round(WOKEN_PART * shape.count)), makeRoom);
  await makeRoom(Number.POSITIVE_INFINITY);
  await accounts.checkStored();
  if (runs('rates')) await compareRates(accounts);
}
