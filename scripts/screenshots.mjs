/** `npm run screenshots -- [DIR]`: makes docs/console.png, and with DIR one of every screen. */
import { prepare, runSource } from './lib/prepare.mjs';

prepare();
process.exitCode = runSource('test/long/console/run.ts', process.argv.slice(2));
