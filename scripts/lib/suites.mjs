/** Which tests run when. vitest.config.ts has the projects, which say how a file runs. */
import { crc32 } from 'node:zlib';
import { lastCommits, orderOfLongSuites } from './long-suites.mjs';
import { LONG_SUITES, PACKAGE_FILES, testFilesIn } from './test-files.mjs';
import { TEST_SEED } from './test-seed.mjs';

/**
 * @typedef {object} Suite
 * @property {string[]} projects
 * @property {string[]} [paths] narrows the projects to the files that contain one of these paths
 * @property {boolean} [checks] also checks format, lint, types and unused code
 * @property {boolean} [isQuiet] without arguments, it shows only what failed tests have printed
 * @property {Record<string, string>} [env]
 * @property {string[]} [filtered] more projects that a filter searches; a file name searches all
 * @property {string} [note] printed before the tests run
 */

const QUICK = ['unit', 'own-process', 'smoke'];
const SLOW = ['slow', 'slow-own-process'];
const IN_PROCESS = ['long-unit', 'simulations', 'mutants'];
const CLUSTER = ['shared-cluster', 'cluster'];
const TOOLS = ['tools', 'tools-alone'];
const REAL_NODES = [...CLUSTER, ...TOOLS, 'cluster-proofs'];
export const ALL_PROJECTS = [...QUICK, ...SLOW, ...IN_PROCESS, ...REAL_NODES];

/** CI tries one of so many parts of the mutants. */
const MUTANT_PARTS = 12;
/** CI runs one of so many parts of the files of `long-unit` and `simulations`. */
const IN_PROCESS_PARTS = 3;

/** The remainder of the seed chooses the mutants, so the quotient chooses the turn. */
export const LONG_SUITE_ORDER = orderOfLongSuites(lastCommits(), Math.floor(TEST_SEED / MUTANT_PARTS));

const ALWAYS = testFilesIn('test/always');

/** @type {Record<string, Suite>} */
export const SUITES = {
  quick: { projects: QUICK, isQuiet: true, checks: true, filtered: [...SLOW, 'long-unit', ...CLUSTER] },
  ci: ciSuite(TEST_SEED, LONG_SUITE_ORDER[0] ?? ''),
  all: { projects: ALL_PROJECTS, checks: true },
  slow: { projects: SLOW },
  units: { projects: ['unit', 'own-process', ...SLOW, 'long-unit'] },
  'long-unit': { projects: ['long-unit'] },
  simulations: { projects: ['simulations'] },
  mutants: { projects: ['mutants'] },
  core: {
    projects: REAL_NODES,
    paths: ALWAYS.filter((path) => !/^test\/always\/(?:slow|manual|languages)\//.test(path)),
  },
  ...Object.fromEntries(['manual', 'languages', ...LONG_SUITES].map((name) => [name, folderSuite(name)])),
  cluster: { projects: CLUSTER },
  tools: { projects: TOOLS },
  proofs: { projects: [...IN_PROCESS, 'cluster-proofs'], filtered: [...CLUSTER, ...TOOLS] },
};

/**
 * @param {string} name of a folder in `test/always`, in `test/long`, or in both
 * @returns {Suite}
 */
function folderSuite(name) {
  return { projects: REAL_NODES, paths: [`test/always/${name}`, `test/long/${name}`].flatMap(testFilesIn) };
}

/**
 * What CI runs after the quick suite.
 * @param {number} seed chooses what is in turn
 * @param {string} longSuite
 * @returns {Suite}
 */
export function ciSuite(seed, longSuite) {
  const share = seed % IN_PROCESS_PARTS;
  // A file of mutants chooses among them itself.
  const inProcess = PACKAGE_FILES.filter(
    (path) =>
      /\/test\/slow\/|(?:mutants|mistakes)\.proof\.ts$/.test(path) ||
      crc32(path) % IN_PROCESS_PARTS === share,
  );
  const turns = [
    `part ${share + 1} of ${IN_PROCESS_PARTS} of the simulations`,
    `part ${(seed % MUTANT_PARTS) + 1} of ${MUTANT_PARTS} of the mutants`,
  ];
  return {
    projects: [...SLOW, ...IN_PROCESS, ...REAL_NODES],
    paths: [...inProcess, ...ALWAYS, ...testFilesIn(`test/long/${longSuite}`)],
    env: { MUTANT_PARTS: `${MUTANT_PARTS}` },
    note: `The long suite is "${longSuite}". In turn: ${turns.join(', and ')}.`,
  };
}
