/** Which tests a suite has. vitest.config.ts has the projects, which say how a file runs. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './prepare.mjs';
import { suiteOf, TEST_FILES } from './test-files.mjs';

/**
 * @typedef {object} Suite
 * @property {string[]} projects
 * @property {string[]} [paths] narrows the projects to these files
 * @property {boolean} [checks] also checks format, lint, types and unused code
 * @property {boolean} [isQuiet] without arguments, it shows only what failed tests have printed
 * @property {string[]} [filtered] more projects that a filter searches; a file name searches all
 */

const QUICK = ['unit', 'own-process', 'smoke'];
const SLOW = ['slow', 'slow-own-process'];
const IN_PROCESS = ['long-unit', 'simulations', 'mutants'];
const CLUSTER = ['shared-cluster', 'cluster'];
const TOOLS = ['tools', 'tools-alone'];
const REAL_NODES = [...CLUSTER, ...TOOLS, 'cluster-proofs'];
export const ALL_PROJECTS = [...QUICK, ...SLOW, ...IN_PROCESS, ...REAL_NODES];

/** The files and folders that CI tests after the quick suite. */
export const CI_LIST = readFileSync(join(root, '.ci', 'tests'), 'utf8')
  .split('\n')
  .map((line) => line.replace(/#.*/, '').trim())
  .filter((line) => line !== '');

/** Each folder of `test/always` and `test/long` that has tests is a suite. */
const FOLDERS = new Set(TEST_FILES.filter((path) => /^test\/(?:always|long)\//.test(path)).map(suiteOf));

/** @type {Suite} */
export const QUICK_SUITE = {
  projects: QUICK,
  isQuiet: true,
  checks: true,
  filtered: [...SLOW, 'long-unit', ...CLUSTER],
};

/** @type {Record<string, Suite>} */
export const SUITES = {
  ...Object.fromEntries([...FOLDERS].map((name) => [name, suiteWith((path) => suiteOf(path) === name)])),
  quick: QUICK_SUITE,
  slow: { projects: SLOW },
  'long-unit': { projects: ['long-unit'] },
  simulations: { projects: ['simulations'] },
  mutants: { projects: ['mutants'] },
  ci: { ...suiteWith((path) => CI_LIST.some((entry) => path.startsWith(entry))), isQuiet: true },
  all: { projects: ALL_PROJECTS, checks: true },
  units: { projects: ['unit', 'own-process', ...SLOW, 'long-unit'] },
  cluster: { projects: CLUSTER },
  tools: { projects: TOOLS },
  proofs: { projects: [...IN_PROCESS, 'cluster-proofs'], filtered: [...CLUSTER, ...TOOLS] },
};

/**
 * @param {(path: string) => boolean} has
 * @returns {Suite}
 */
function suiteWith(has) {
  return { projects: ALL_PROJECTS, paths: TEST_FILES.filter(has) };
}
