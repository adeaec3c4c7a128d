/** `npm run soak -- fuzz [--inputs N] [--seed S] [--target NAME]`; N counts for each target. */
import { parseArgs } from 'node:util';
import { TEST_SEED } from '../../../scripts/lib/test-seed.mjs';
import { fuzz } from './fuzz.ts';
import { TARGETS } from './targets.ts';

const { values } = parseArgs({
  options: { inputs: { type: 'string' }, seed: { type: 'string' }, target: { type: 'string' } },
});
const inputs = Number(values.inputs ?? 10_000_000);
const seed = Number(values.seed ?? TEST_SEED);
const chosen = TARGETS.filter(({ name }) => name === (values.target ?? name));
if (!Number.isSafeInteger(inputs) || inputs < 1 || !Number.isSafeInteger(seed) || chosen.length === 0) {
  console.error('--inputs (from 1) and --seed take whole numbers. --target takes one of these:');
  console.error(TARGETS.map(({ name }) => name).join(', '));
  process.exit(2);
}

console.log(`${inputs} inputs for each target, seed ${seed}`);
for (const target of chosen) {
  const start = performance.now();
  try {
    const percent = (100 * (await fuzz(target, inputs, seed))).toFixed(1);
    const speed = ((1000 * inputs) / (performance.now() - start)).toFixed(0);
    console.log(`${target.name.padEnd(26)}${percent.padStart(5)} % accepted${speed.padStart(9)} inputs/s`);
  } catch (error) {
    console.error(String(error));
    console.error(
      `Repeat with: npm run soak -- fuzz --inputs ${inputs} --seed ${seed} --target ${target.name}`,
    );
    process.exitCode = 1;
  }
}
