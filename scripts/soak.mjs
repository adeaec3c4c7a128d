/**
 * `npm run soak -- [NAME] [ARGUMENT…]`: runs all tests with all seeds, or the long form of NAME.
 * That is a program below, or else a suite with all seeds. See docs/internals/testing.md.
 */
import { choose } from './lib/choose.mjs';
import { prepare, runSource } from './lib/prepare.mjs';
import { runSuite } from './lib/run-suite.mjs';
import { SUITES } from './lib/suites.mjs';

/** Each of these takes arguments of its own, such as its length or a seed. */
const PROGRAMS = {
  aging: 'test/long/aging/run.ts',
  bucket: 'test/long/backup/bucket/run.ts',
  calls: 'test/long/ledger/calls/run.ts',
  chaos: 'test/long/chaos/run.ts',
  compose: 'scripts/compose-test.mjs',
  crowd: 'test/long/chaos/crowd/run.ts',
  damage: 'test/long/damage/run.ts',
  dependencies: 'test/long/dependencies/run.ts',
  failover: 'test/long/failover/run.ts',
  floods: 'test/long/aging/floods/run.ts',
  fuzz: 'test/always/slow/fuzz/run.ts',
  'index-damage': 'test/long/damage/index-main.ts',
  ledger: 'test/long/ledger/steps/run.ts',
  outbox: 'test/long/postgres/run.ts',
  'power-loss': 'test/long/power-loss/run.ts',
  race: 'test/long/ledger/timers/run.ts',
  wallet: 'test/long/ledger/wallet/run.ts',
};

/** @type {Record<string, string | import('./lib/suites.mjs').Suite>} */
const LONG_RUNS = { ...SUITES, ...PROGRAMS };

const [chosen, args] = choose('long run', LONG_RUNS, process.argv.slice(2), 'all');
if (typeof chosen === 'string') {
  prepare();
  process.exitCode = runSource(chosen, args);
} else {
  await runSuite({ ...chosen, env: { ...chosen.env, ALL_SEEDS: '1' } }, args);
  const isWholeSoak = chosen === SUITES['all'] && args.length === 0;
  if (isWholeSoak && runSource(PROGRAMS.dependencies, []) !== 0) process.exitCode = 1;
}
