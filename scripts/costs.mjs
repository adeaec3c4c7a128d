/**
 * `npm run costs`: what each kind of work costs on this machine; see docs/reference/performance.md.
 */
import { prepare, runSource } from './lib/prepare.mjs';

prepare();
process.exitCode = runSource('test/costs/run.ts', process.argv.slice(2));
