/** `npm run soak -- index-damage [--states] [DAMAGES] [SEED]`. Exit 0 only if all is right. */

import { parseArgs } from 'node:util';
import { TEST_SEED } from '../../../scripts/lib/test-seed.mjs';
import { runIndexDamage } from './index-damage.ts';
import { runStateDamage } from './state-damage.ts';

const { values, positionals } = parseArgs({
  options: { states: { type: 'boolean' } },
  allowPositionals: true,
});
const [damages = values.states ? 8 : 200, seed = TEST_SEED] = positionals.map(Number);
const report = await (values.states ? runStateDamage : runIndexDamage)(damages, seed);
console.log({ seed, ...report });
process.exitCode = report.damages > 0 && report.problems.length === 0 ? 0 : 1;
