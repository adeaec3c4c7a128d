/** Which tests run when. vitest.config.ts has the projects, which say how a file runs. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { root } from './prepare.mjs';
import { TEST_SEED } from './test-seed.mjs';

/**
 * @typedef {object} Suite
 * @property {string[]} projects
 * @property {string[]} [paths] narrows the projects to the files that contain one of these paths
 * @property {boolean} [checks] also checks format, lint, types and unused code
 * @property {Record<string, string>} [env]
 * @property {string[]} [filtered] more projects that a filter searches; a file name searches all
 * @property {string} [note] printed before the tests run
 */

const QUICK = ['unit', 'own-process', 'smoke'];
const IN_PROCESS = ['long-unit', 'simulations', 'mutants'];
const CLUSTER = ['shared-cluster', 'cluster'];
const CLUSTER_PROOFS = ['light-proofs', 'cluster-proofs'];
const TOOLS = ['tools', 'conformance'];
const REAL_NODES = [...CLUSTER, ...TOOLS, ...CLUSTER_PROOFS];
export const ALL_PROJECTS = [...QUICK, ...IN_PROCESS, ...REAL_NODES];

/** CI tries one of so many parts of the mutants. */
const MUTANT_PARTS = 12;
/** CI runs one of so many parts of the files of `long-unit` and `simulations`. */
const IN_PROCESS_PARTS = 3;

/** The test files of the packages. */
const PACKAGE_FILES = readdirSync(join(root, 'packages'))
  .map((name) => `packages/${name}/test`)
  .filter((folder) => existsSync(join(root, folder)))
  .flatMap(testFilesIn);

/** The folders of `test` that belong to the quick suite. */
const QUICK_FOLDERS = ['fuzz', 'peers', 'smoke'];

/** The other test files in the folders of `test`. They start real processes. */
const REAL_NODE_FILES = testFilesIn('test')
  .filter((path) => path.split('/').length > 2)
  .filter((path) => !QUICK_FOLDERS.some((folder) => path.startsWith(`test/${folder}/`)));

/** The tests with real nodes or with other languages that CI always runs. Paths are in `test`. */
const ALWAYS = {
  core: [
    'compatibility/',
    'failover/killed-leader',
    'http/',
    'programs/command-line',
    'programs/examples',
    'programs/quick-start',
    'releases/',
    'security/every-call',
    'security/http-routes',
    'security/secured-cluster',
    'sqs/dead-letters',
    'sqs/sending',
    'test-clock/service',
  ],
  manual: ['manual/'],
  languages: [
    'languages/benchmark-programs',
    'languages/go-client',
    'languages/java-client',
    'languages/python-client',
    'languages/ruby',
  ],
};

/**
 * CI runs one of these in turn, so each should take at most three minutes. A file belongs to the
 * first one that has its path.
 */
const LONG_PROOFS = {
  backup: ['backup/'],
  chaos: ['chaos/', 'crowd/', 'demo/'],
  conformance: ['languages/conformance'],
  console: ['console/', 'monitoring/', 'tracing/'],
  subscriptions: ['consumers/subscriptions'],
  consumers: ['consumers/'],
  damage: ['damage/', 'disks/'],
  failover: ['failover/', 'costs/'],
  installers: ['programs/install'],
  limits: ['integration/limits'],
  integration: ['integration/', 'sdk/'],
  java: ['languages/java-checkout', 'languages/java-project'],
  kubernetes: ['kubernetes/'],
  ledger: ['calls/', 'steps/', 'test-clock/', 'timers/'],
  packaging: ['programs/packaging'],
  programs: ['programs/', 'languages/', 'recipes/'],
  rolling: ['nodes/rolling-upgrade'],
  security: ['security/', 'proxies/'],
  sqs: ['sqs/'],
  upgrade: ['nodes/'],
};

/** @type {Record<string, Suite>} */
const REAL_NODE_SUITES = {};
for (const file of REAL_NODE_FILES) {
  const names = [suiteOf(file, ALWAYS), suiteOf(file, LONG_PROOFS)].filter((name) => name !== undefined);
  // CI would never run such a file.
  if (names.length === 0) throw new Error(`${file} is in no suite. Add it to scripts/lib/suites.mjs.`);
  for (const name of names) {
    REAL_NODE_SUITES[name] = {
      projects: REAL_NODES,
      paths: [...(REAL_NODE_SUITES[name]?.paths ?? []), file],
    };
  }
}

/** @type {Record<string, Suite>} */
export const SUITES = {
  quick: { projects: QUICK, checks: true, filtered: ['long-unit', ...CLUSTER] },
  ci: ciSuite(TEST_SEED),
  all: { projects: ALL_PROJECTS, checks: true },
  'long-unit': { projects: ['long-unit'] },
  simulations: { projects: ['simulations'] },
  mutants: { projects: ['mutants'] },
  ...REAL_NODE_SUITES,
  cluster: { projects: CLUSTER },
  tools: { projects: TOOLS },
  proofs: { projects: [...IN_PROCESS, ...CLUSTER_PROOFS], filtered: TOOLS },
};

/**
 * What CI runs after the quick suite.
 * @param {number} seed chooses what is in turn
 * @returns {Suite}
 */
export function ciSuite(seed) {
  const longProofs = Object.keys(LONG_PROOFS);
  // The remainder of the seed chooses the mutants, so the quotient chooses the proof.
  const inTurn = longProofs[Math.floor(seed / MUTANT_PARTS) % longProofs.length] ?? '';
  const files = [...Object.keys(ALWAYS), inTurn].flatMap((name) => REAL_NODE_SUITES[name]?.paths ?? []);
  const part = (seed % MUTANT_PARTS) + 1;
  const share = seed % IN_PROCESS_PARTS;
  // A file of mutants chooses among them itself.
  const inProcess = PACKAGE_FILES.filter(
    (path) => /(?:mutants|mistakes)\.proof\.ts$/.test(path) || crc32(path) % IN_PROCESS_PARTS === share,
  );
  const parts = [
    `part ${share + 1} of ${IN_PROCESS_PARTS} of the simulations`,
    `part ${part} of ${MUTANT_PARTS} of the mutants`,
  ];
  return {
    projects: [...IN_PROCESS, ...REAL_NODES],
    paths: [...inProcess, ...files],
    env: { MUTANT_PARTS: `${MUTANT_PARTS}` },
    note: `In turn: the suite "${inTurn}", ${parts.join(', and ')}.`,
  };
}

/**
 * @param {string} file
 * @param {Record<string, string[]>} suites
 * @returns {string | undefined} the first of these suites that has the file's path
 */
function suiteOf(file, suites) {
  return Object.keys(suites).find((name) => suites[name]?.some((path) => file.startsWith(`test/${path}`)));
}

/**
 * @param {string} folder relative to the repository
 * @returns {string[]} the test files in it and below it
 */
function testFilesIn(folder) {
  return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .map((path) => `${folder}/${path.replaceAll('\\', '/')}`)
    .filter((path) => /\.(?:test|proof)\.ts$/.test(path))
    .sort();
}
