/** `npm run simulate -- NAME [--seed N] [--count N] …`: see docs/internals/simulations.md. */
import { choose } from './lib/choose.mjs';
import { prepare, run } from './lib/prepare.mjs';

const SIMULATIONS = {
  raft: 'simulate',
  producers: 'simulate-producers',
  consumers: 'simulate-consumers',
  jobs: 'simulate-jobs',
  nodes: 'simulate-nodes',
  operations: 'simulate-operations',
  retention: 'simulate-retention',
  steps: 'simulate-steps',
  outbox: 'simulate-outbox',
  interruptions: 'simulate-interruptions',
};

const [program, args] = choose('simulation', SIMULATIONS, process.argv.slice(2), 'raft');
prepare();
process.exitCode = run(process.execPath, [`packages/testkit/dist/bin/${program}.js`, ...args]);
