/**
 * `npm run soak -- damage [--rounds N] [--seed N] [--files KIND,…]`: damages to one node of three
 * at a time. Exit 0 only if every guarantee held.
 */
import { parseArgs } from 'node:util';
import { TEST_SEED } from '../../../scripts/lib/test-seed.mjs';
import { runDamage } from './damage.ts';
import { fileKinds } from './damages.ts';

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '300' },
    files: { type: 'string', default: fileKinds.join() },
    seed: { type: 'string', default: String(TEST_SEED) },
  },
});
const [rounds, seed] = [Number(values.rounds), Number(values.seed)];
if (!(Number.isSafeInteger(rounds) && rounds > 0 && Number.isSafeInteger(seed))) {
  console.error('--rounds needs a whole number above 0, --seed a whole number');
  process.exit(2);
}
const asked = values.files.split(',');
const kinds = fileKinds.filter((kind) => asked.includes(kind));
if (kinds.length !== asked.length) {
  console.error(`--files knows ${fileKinds.join()}`);
  process.exit(2);
}
console.log(`${rounds} damages, seed ${seed}.`);
const started = performance.now();
const stamp = (): string => `${((performance.now() - started) / 1_000).toFixed(0).padStart(5)} s`;
const report = await runDamage({ rounds, seed, kinds, log: (line) => console.log(`${stamp()}  ${line}`) });
const { verdict, problems } = report;
console.log(
  `${report.damages} damages; ${verdict.acknowledged} messages acknowledged, ${verdict.lost.length} lost, ${verdict.changed.length} changed`,
);
console.log(`${report.reads} reads, the longest took ${report.longestReadMilliseconds.toFixed(0)} ms`);
for (const problem of problems.slice(0, 50)) console.error(problem);
console.log(problems.length === 0 ? 'Held.' : `DID NOT HOLD: ${problems.length} problems.`);
process.exitCode = problems.length === 0 ? 0 : 1;
