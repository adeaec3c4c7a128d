/** `npm run bench -- NAME [ARGUMENT…]`: runs a benchmark; see docs/internals/testing.md. */

import { spawnSync } from 'node:child_process';
import { choose } from './lib/choose.mjs';
import { root, runSource } from './lib/prepare.mjs';

const BENCHMARKS = {
  accounts: 'bench/accounts/run.ts',
  clients: 'bench/peers/languages/run-main.ts',
  cliffs: 'bench/peers/cliffs/run-main.ts',
  console: 'bench/console.ts',
  costs: 'bench/costs/run.ts',
  entities: 'bench/peers/entities/run-main.ts',
  fairness: 'bench/fairness.ts',
  followers: 'bench/followers.ts',
  growth: 'bench/growth.ts',
  history: 'bench/history/run.ts',
  ids: 'bench/ids/run.ts',
  inbox: 'bench/inbox/run.ts',
  limits: 'bench/limits/run.ts',
  'one-address': 'bench/one-address.ts',
  outbox: 'bench/outbox/run.ts',
  'partial-failures': 'bench/partial-failures.ts',
  peers: 'bench/peers/run.ts',
  retrying: 'bench/retrying.ts',
  sleep: 'bench/sleep.ts',
  stalls: 'bench/peers/stalls/run-main.ts',
  steps: 'bench/steps/run.ts',
  timers: 'bench/timers.ts',
  'typed-steps': 'bench/peers/languages/typed-steps/run-main.ts',
};

const [file, args] = choose('benchmark', BENCHMARKS, process.argv.slice(2));
// Standard output is for the figures, so the messages of the build go to standard error.
const setup = spawnSync(process.execPath, ['scripts/setup.mjs'], { cwd: root, stdio: ['ignore', 2, 2] });
process.exitCode = setup.status === 0 ? runSource(file, args) : 1;
