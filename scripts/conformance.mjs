/**
 * `npm run conformance -- [OPTION…] -- COMMAND…`: tests a client through its driver; see
 * test/conformance/README.md.
 */
import { prepare, runSource } from './lib/prepare.mjs';

prepare();
process.exitCode = runSource('test/conformance/run.ts', process.argv.slice(2));
