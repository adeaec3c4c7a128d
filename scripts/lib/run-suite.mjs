/** Runs a suite with its static checks. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { build, checkNodeVersion, install, root } from './prepare.mjs';
import { conclude, runTests } from './run-tests.mjs';
import { ALL_PROJECTS } from './suites.mjs';
import { TEST_SEED } from './test-seed.mjs';

/** @type {Record<string, readonly [tool: string, ...args: string[]]>} */
const CHECKS = {
  'format and lint': ['biome', 'check', '--error-on-warnings', '.'],
  types: ['tsc', '-p', 'tsconfig.json', '--noEmit'],
  'unused code': ['knip', '--no-config-hints'],
};

/**
 * Installs and builds, and then calls {@link runSuite}.
 * @param {import('./suites.mjs').Suite} suite
 * @param {readonly string[]} args
 */
export async function prepareAndRunSuite(suite, args) {
  checkNodeVersion();
  // Without dependencies and compiled packages, no result means anything.
  const prepared = (await passes('install', install)) && (await passes('build', build));
  return prepared ? runSuite(suite, args) : conclude({ passed: 0, failed: 1, skipped: 0 });
}

/**
 * Sets the exit code. The last line that it prints is `N passed, N failed, N skipped`, where each
 * static check counts as one test.
 * @param {import('./suites.mjs').Suite} suite
 * @param {readonly string[]} args for vitest; filters among them narrow the suite
 */
export async function runSuite(suite, args) {
  const { checks, isQuiet, paths } = suite;
  const results = await Promise.all(
    Object.entries(checks ? CHECKS : {}).map(([name, command]) => passes(name, () => check(command))),
  );
  console.log(`The tests use TEST_SEED=${TEST_SEED} and Node ${process.versions.node}.`);
  const quiet = isQuiet && args.every((arg) => arg === '--passWithNoTests') ? ['--silent=passed-only'] : [];
  // Without any path, vitest would run all files of the projects.
  const counts =
    paths?.length === 0
      ? { passed: 0, failed: 0, skipped: 0 }
      : runTests(...select(suite, [...args, ...quiet]));
  for (const ok of results) counts[ok ? 'passed' : 'failed']++;
  conclude(counts);
}

/**
 * @param {import('./suites.mjs').Suite} suite
 * @param {readonly string[]} args
 * @returns {[projects: string[], args: string[]]} for vitest
 */
function select({ projects, paths, filtered = [] }, args) {
  // An argument is a filter unless it is a flag, or follows one as its value.
  const filters = args.filter((arg, at) => !arg.startsWith('-') && !/^-[^=]*$/.test(args[at - 1] ?? ''));
  if (filters.length === 0) return [projects, [...(paths ?? []), ...args]];
  if (paths === undefined) {
    const namesFile = args.some((arg, at) => /\.ts(:\d+)?$/.test(arg) && args[at - 1] !== '--exclude');
    return [namesFile ? ALL_PROJECTS : [...projects, ...filtered], [...args]];
  }
  // Vitest would run what matches either a filter or a path, so the filters choose among the paths.
  const chosen = filters.flatMap((filter) => {
    if (paths.some((path) => filter.startsWith(path))) return filter;
    const files = paths.filter((path) => path.includes(filter));
    if (files.length > 0) return files;
    console.error(`No file of this suite matches "${filter}". It has: ${paths.join(', ')}.`);
    return process.exit(2);
  });
  return [projects, [...chosen, ...args.filter((arg) => !filters.includes(arg))]];
}

/**
 * Runs one step and says how it went.
 * @param {string} name
 * @param {() => number | Promise<number>} step returns an exit code
 */
async function passes(name, step) {
  const started = Date.now();
  const ok = (await step()) === 0;
  console.log(`${ok ? 'ok  ' : 'FAIL'} ${name} (${((Date.now() - started) / 1000).toFixed(1)} s)`);
  return ok;
}

/**
 * Runs a check beside the others, and prints its output in one piece.
 * @param {readonly [tool: string, ...args: string[]]} command
 * @returns {Promise<number>} its exit code
 */
function check([tool, ...args]) {
  const shell = process.platform === 'win32';
  const child = spawn(join(root, 'node_modules', '.bin', tool), args, { cwd: root, shell });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text) => {
      output += text;
    });
  }
  child.on('error', (error) => console.error(`${tool}: ${error.message}`));
  return new Promise((resolve) => {
    child.on('close', (code) => {
      process.stdout.write(output);
      resolve(code ?? 1);
    });
  });
}
