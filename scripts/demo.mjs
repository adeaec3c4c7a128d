/**
 * `npm run demo -- [--quick]`: a poisoned message and a killed leader, on a cluster of its own.
 * `--quick` leaves out the time to look at the console.
 */
import { prepare, runSource } from './lib/prepare.mjs';

prepare();
process.exitCode = runSource('test/long/chaos/demo/run.ts', process.argv.slice(2));
