/**
 * A soak of fake suites in the current folder. Each argument is a suite's name. A suite notes its
 * start in `work/runs`, and then does what the script `work/NAME` says, if there is one.
 */
import { stateOf } from '../../../scripts/lib/changes.mjs';
import { catchInterruption } from '../../../scripts/lib/process-group.mjs';
import { runSoak } from '../../../scripts/lib/run-soak.mjs';
import { TEST_SEED } from '../../../scripts/lib/test-seed.mjs';

const SUITE = `
echo $0 >>work/runs
[ ! -e work/$0 ] || . work/$0
echo "$((TEST_SEED + ALL_SEEDS)) passed, 0 failed, 0 skipped"`;

const pieces = process.argv
  .slice(2)
  .map((name) => ({ name, command: ['sh', '-c', SUITE, name], isLight: name.startsWith('light') }));
const clone = process.cwd();
const soak = { clone, state: stateOf(clone), seed: TEST_SEED, interruption: catchInterruption() };
process.exitCode = await runSoak(pieces, soak);
