/**
 * `node scripts/test.mjs SUITE [ARGUMENT…]`: installs, builds, and runs one of the suites below.
 * The last line is `N passed, N failed, N skipped`; each static check counts as one test. Further
 * arguments go to vitest: `npm test -- packages/raft` checks everything and tests a part.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { build, checkNodeVersion, install, root } from './lib/prepare.mjs';
import { conclude, runTests } from './lib/run-tests.mjs';

/**
 * @typedef {object} Suite
 * @property {string[]} projects
 * @property {boolean} [checks] also checks format, lint, types and unused code
 * @property {Record<string, string>} [env]
 * @property {string[]} [filtered] more projects that a filter searches; a file name searches all
 */

const QUICK = ['unit', 'fake-timers', 'smoke'];
const PROOFS = ['long-unit', 'proofs', 'light-proofs', 'cluster-proofs'];
const ALL = [...QUICK, 'cluster', 'tools', ...PROOFS];

/**
 * The projects are those of vitest.config.ts.
 * @type {Record<string, Suite>}
 */
const SUITES = {
  quick: { projects: QUICK, checks: true, filtered: ['long-unit', 'cluster'] },
  cluster: { projects: ['cluster'] },
  tools: { projects: ['tools'] },
  proofs: { projects: PROOFS, filtered: ['tools'] },
  'all-seeds': { projects: PROOFS, env: { ALL_SEEDS: '1' }, filtered: ['tools'] },
  all: { projects: ALL, checks: true },
};

/** @type {Record<string, readonly [tool: string, ...args: string[]]>} */
const CHECKS = {
  'format and lint': ['biome', 'check', '--error-on-warnings', '.'],
  types: ['tsc', '-p', 'tsconfig.json', '--noEmit'],
  'unused code': ['knip', '--no-config-hints'],
};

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

/**
 * @param {Suite} suite
 * @param {readonly string[]} args for vitest
 * @returns {Promise<import('./lib/run-tests.mjs').Counts>}
 */
async function runSuite({ projects, checks, env, filtered = [] }, args) {
  // Without dependencies and compiled packages nothing below means anything.
  const prepared = (await passes('install', install)) && (await passes('build', build));
  if (!prepared) return { passed: 0, failed: 1, skipped: 0 };
  const results = await Promise.all(
    Object.entries(checks ? CHECKS : {}).map(([name, command]) => passes(name, () => check(command))),
  );
  Object.assign(process.env, env);
  // An argument is a filter unless it is a flag, or follows one as its value.
  const filters = args.filter((arg, at) => !arg.startsWith('-') && !/^-[^=]*$/.test(args[at - 1] ?? ''));
  const namesFile = args.some((arg, at) => /\.ts(:\d+)?$/.test(arg) && args[at - 1] !== '--exclude');
  const counts = runTests(namesFile ? ALL : [...projects, ...(filters.length > 0 ? filtered : [])], args);
  for (const ok of results) counts[ok ? 'passed' : 'failed']++;
  return counts;
}

checkNodeVersion();
const [name = '', ...args] = process.argv.slice(2);
const suite = SUITES[name];
if (suite === undefined) {
  console.error(`There is no suite "${name}". Name one of: ${Object.keys(SUITES).join(', ')}.`);
  process.exit(2);
}
conclude(await runSuite(suite, args));
