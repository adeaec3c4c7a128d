/** `npm run soak -- index-damage [DAMAGES] [SEED]`. Exit 0 only if every guarantee held. */

import { TEST_SEED } from '../../scripts/lib/test-seed.mjs';
import { runIndexDamage } from './index-damage.ts';

const [damages = 200, seed = TEST_SEED] = process.argv.slice(2).map(Number);
const report = await runIndexDamage(damages, seed);
console.log({ seed, ...report });
process.exitCode = report.damages > 0 && report.problems.length === 0 ? 0 : 1;
