/** Runs test projects of vitest.config.ts and counts what passed. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root, run } from './prepare.mjs';

/** @typedef {{ passed: number, failed: number, skipped: number }} Counts */

/** Without a shell between, the command can name several hundred files on Windows too. */
const VITEST = join(root, 'node_modules', 'vitest', 'vitest.mjs');

/** An argument that chooses tests by their name or line. */
const FILTER = /^(-t|--testNamePattern|--test-name-pattern)|:\d+$/;

/**
 * Reads vitest's JSON report. A file that could not even be loaded has no tests in it and counts as
 * one failure.
 * @param {string} file
 * @returns {Counts}
 */
function readReport(file) {
  const report = JSON.parse(readFileSync(file, 'utf8'));
  let unloadable = 0;
  for (const suite of report.testResults) {
    if (suite.status === 'failed' && suite.assertionResults.length === 0) unloadable++;
  }
  return {
    passed: report.numPassedTests,
    failed: report.numFailedTests + unloadable,
    skipped: report.numPendingTests + report.numTodoTests,
  };
}

/**
 * @param {readonly string[]} projects
 * @param {readonly string[]} args further ones for vitest
 * @returns {Counts}
 */
export function runTests(projects, args) {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-test-'));
  const report = join(directory, 'report.json');
  try {
    const reporters = ['json', './scripts/lib/short-report.mjs'].map((one) => `--reporter=${one}`);
    const chosen = projects.map((project) => `--project=${project}`);
    const flags = [...chosen, ...reporters, `--outputFile.json=${report}`];
    const code = run(process.execPath, [VITEST, 'run', ...flags, ...args]);
    const counts = readReport(report);
    // An unhandled rejection fails the run without failing a test.
    if (code !== 0 && counts.failed === 0) counts.failed = 1;
    // vitest reports the tests that a filter leaves out as skipped too.
    if (counts.skipped > 0 && !args.some((arg) => FILTER.test(arg))) {
      console.error(`FAIL ${counts.skipped} tests were skipped. A test that can't run must fail.`);
      counts.failed ||= 1;
    }
    return counts;
  } catch (error) {
    console.error(`vitest left no report: ${error instanceof Error ? error.message : error}`);
    return { passed: 0, failed: 1, skipped: 0 };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/**
 * The last line of a run, and its exit code.
 * @param {Counts} counts
 */
export function conclude({ passed, failed, skipped }) {
  console.log(`${passed} passed, ${failed} failed, ${skipped} skipped`);
  process.exitCode = failed === 0 ? 0 : 1;
}
