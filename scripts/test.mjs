/**
 * `npm test -- [SUITE] [ARGUMENT…]`: runs a suite of lib/suites.mjs, by default the quick one.
 * Further arguments go to vitest: `npm test -- packages/raft` checks everything and tests a part.
 */
import { choose } from './lib/choose.mjs';
import { runSuite } from './lib/run-suite.mjs';
import { SUITES } from './lib/suites.mjs';

const args = process.argv.slice(2);
// A first word that names no suite is a filter.
const words = Object.hasOwn(SUITES, args[0] ?? '') ? args : ['quick', ...args];
await runSuite(...choose('suite', SUITES, words));
