/** `npm run bench -- NAME [ARGUMENT…]`: runs a benchmark; see docs/internals/testing.md. */

import { spawnSync } from 'node:child_process';
import { choose } from './lib/choose.mjs';
import { root, runSource } from './lib/prepare.mjs';

const BENCHMARKS = {
  accounts: 'test/accounts/run.ts',
  calls: 'test/calls/costs.ts',
  clients: 'test/peers/languages/run-main.ts',
  console: 'test/console/scale.ts',
  costs: 'test/costs/run.ts',
  fairness: 'test/costs/fairness.ts',
  followers: 'test/costs/followers.ts',
  growth: 'test/costs/growth.ts',
  limits: 'test/costs/limits.ts',
  'one-address': 'test/costs/one-address.ts',
  'partial-failures': 'test/failover/partial-failures-main.ts',
  peers: 'test/peers/run.ts',
  sleep: 'test/costs/sleep.ts',
  stalls: 'test/peers/stalls/run-main.ts',
  steps: 'test/steps/costs.ts',
  timers: 'test/costs/timers.ts',
};

const [file, args] = choose('benchmark', BENCHMARKS, process.argv.slice(2));
// Standard output is for the figures, so the messages of the build go to standard error.
const setup = spawnSync(process.execPath, ['scripts/setup.mjs'], { cwd: root, stdio: ['ignore', 2, 2] });
process.exitCode = setup.status === 0 ? runSource(file, args) : 1;
