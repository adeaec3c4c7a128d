/**
 * `npm test -- [SUITE] [--changed [REF]] [--no-checks] [ARGUMENT…]`: runs a suite of lib/suites.mjs,
 * by default the quick one. Further arguments go to vitest: `npm test -- packages/raft` checks
 * everything and tests a part. See docs/internals/testing.md.
 */
import { affectedTests } from './lib/affected-tests.mjs';
import { changedFiles } from './lib/changes.mjs';
import { choose } from './lib/choose.mjs';
import { root } from './lib/prepare.mjs';
import { prepareAndRunSuite } from './lib/run-suite.mjs';
import { conclude } from './lib/run-tests.mjs';
import { ALL_PROJECTS, QUICK_SUITE, SUITES } from './lib/suites.mjs';
import { suiteOf, TEST_FILES } from './lib/test-files.mjs';

/** @typedef {import('./lib/suites.mjs').Suite} Suite */

const given = process.argv.slice(2);
// A first word that names no suite is a filter.
const [named, words] = choose(
  'suite',
  SUITES,
  Object.hasOwn(SUITES, given[0] ?? '') ? given : ['quick', ...given],
);
const args = words.flatMap((word) => (word.startsWith('--changed=') ? ['--changed', word.slice(10)] : word));
const changes = takeChanges();
const checks = !takeFlag('--no-checks') && named.checks === true;

if (changes === undefined) {
  await prepareAndRunSuite({ ...named, checks }, args);
} else if (changes.length === 0) {
  console.log('No file has changed. `--changed REF` compares with another commit.');
  conclude({ passed: 0, failed: 0, skipped: 0 });
} else {
  // The affected files may all belong to other suites.
  takeFlag('--passWithNoTests');
  await prepareAndRunSuite({ ...affectedPart(named, changes), checks }, [...args, '--passWithNoTests']);
}

/** @param {string} flag */
function takeFlag(flag) {
  return args.includes(flag) && args.splice(args.indexOf(flag), 1).length > 0;
}

/** @returns {string[] | undefined} the changed files, if the arguments ask for them */
function takeChanges() {
  const at = args.indexOf('--changed');
  if (at === -1) return undefined;
  const [, since] = args.splice(at, args[at + 1]?.startsWith('-') ? 1 : 2);
  try {
    return changedFiles(root, since);
  } catch (error) {
    console.error(
      `--changed needs a clone and one of its commits: ${error instanceof Error ? error.message : error}`,
    );
    return process.exit(2);
  }
}

/**
 * The quick suite also gets the changed test files of other suites.
 * @param {Suite} suite
 * @param {readonly string[]} changes
 * @returns {Suite}
 */
function affectedPart(suite, changes) {
  const affected = affectedTests(root, TEST_FILES, changes);
  if (suite !== QUICK_SUITE)
    return { ...suite, paths: affected.filter((path) => suite.paths?.includes(path) ?? true) };
  const paths = affected.filter((path) => suiteOf(path) === 'quick' || changes.includes(path));
  console.log(`Changed files: ${changes.length}. Test files to run: ${paths.length}.`);
  console.log('For the affected tests of another suite, run `npm test -- SUITE --changed`.');
  return { ...suite, projects: ALL_PROJECTS, paths };
}
