/**
 * `npm run fuzz`: feeds mutated bytes to the decoders of network bytes; see
 * docs/internals/testing.md.
 */
import { prepare, runSource } from './lib/prepare.mjs';

prepare();
process.exitCode = runSource('test/fuzz/run.ts', process.argv.slice(2));
