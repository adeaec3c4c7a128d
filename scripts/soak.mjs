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
  calls: 'test/calls/run.ts',
  chaos: 'test/chaos/run.ts',
  compose: 'scripts/compose-test.mjs',
  crowd: 'test/crowd/run.ts',
  damage: 'test/damage/run.ts',
  failover: 'test/failover/run.ts',
  fuzz: 'test/fuzz/run.ts',
  'index-damage': 'test/damage/index-main.ts',
  ledger: 'test/steps/run.ts',
  'power-loss': 'test/power-loss/run.ts',
  race: 'test/timers/run.ts',
};

/** @type {Record<string, string | import('./lib/suites.mjs').Suite>} */
const LONG_RUNS = { ...SUITES, ...PROGRAMS };

const [chosen, args] = choose('long run', LONG_RUNS, process.argv.slice(2), 'all');
if (typeof chosen === 'string') {
  prepare();
  process.exitCode = runSource(chosen, args);
} else {
  await runSuite({ ...chosen, env: { ...chosen.env, ALL_SEEDS: '1' } }, args);
}
