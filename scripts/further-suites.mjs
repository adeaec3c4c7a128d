/** Prints the long suites that `.ci/run` runs after the suite `ci`, which has the first one. */
import { LONG_SUITE_ORDER } from './lib/suites.mjs';

console.log(LONG_SUITE_ORDER.slice(1).join('\n'));
