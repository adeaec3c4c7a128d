/** `npm run setup`: installs and compiles what is missing, and starts nothing. */
import { prepare } from './lib/prepare.mjs';

prepare();
console.log('Installed and compiled.');
