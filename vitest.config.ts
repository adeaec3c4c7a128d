import { defineConfig, type Plugin, type TestProjectInlineConfiguration } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { MODULE_CACHE } from './scripts/lib/prepare.mjs';
import { CI_LIST } from './scripts/lib/suites.mjs';
import { TEST_SEED } from './scripts/lib/test-seed.mjs';
import { sourceFiles, testsThatImport } from './test/support/source-files.ts';

type Settings = NonNullable<TestProjectInlineConfiguration['test']> & { setupFiles?: string[] };

// A file's folder decides its tier.
const SMOKE = ['test/quick/smoke/**/*.test.ts'];
const SLOW = ['packages/*/test/slow/**/*.test.ts', 'test/slow/**/*.test.ts'];
const LONG_UNIT = ['packages/*/test/long/**/*.test.ts'];
const MUTANTS = ['packages/*/test/**/*{mutants,mistakes}.proof.ts'];
/** These need tools. Beside a compiler, their programs and nodes would miss their deadlines. */
const TOOLS_ALONE = ['test/long/conformance/*.proof.ts', 'test/always/manual/*.proof.ts'];

// What a file uses decides how it runs.
const SHARED_CLUSTER = testsThatImport('test/support/shared-cluster.ts');
const NEED_TOOLS = testsThatImport('test/support/tools.ts');
/** These fake globals or modules, or count warnings, which the product gives once per process. */
const OWN_PROCESS = ['packages', 'test/quick', 'test/slow']
  .flatMap((folder) => sourceFiles(folder, ['.test.ts']))
  .filter(({ text }) =>
    /'emitWarning'|process\.(?:on|once)\('warning'|vi\.(?:useFakeTimers|stubGlobal|mock|doMock|resetModules)\(/.test(
      text,
    ),
  )
  .map(({ path }) => path);

/** Code in the test's own process, mostly in virtual time. The limits only detect a hang. */
const inProcess: Settings = {
  // Tests cause these on purpose. Listeners still get them.
  execArgv: ['--disable-warning=SeriatimWarning'],
  setupFiles: ['test/support/closed-files.ts'],
  maxWorkers: 2,
  testTimeout: 60_000,
  expect: { poll: { timeout: 10_000 } },
};

/**
 * The files of a worker share their modules, since importing takes as long as testing. So a test
 * must leave no state behind in a module or a global.
 */
const sharingModules: Settings = {
  ...inProcess,
  isolate: false,
  setupFiles: ['test/support/closed-files.ts', 'test/support/restore-globals.ts'],
};

/** Real nodes mostly wait for timers, so three files share two cores. */
const sideBySide: Settings = {
  maxWorkers: 3,
  testTimeout: 180_000,
  hookTimeout: 180_000,
  expect: { poll: { timeout: 30_000 } },
};

/** Simulations use the time in which the last real nodes wait. */
const besideRealNodes: Settings = { ...inProcess, maxWorkers: 3, testTimeout: 180_000 };

const onSharedCluster: Settings = { ...sideBySide, globalSetup: 'test/support/start-shared-cluster.ts' };

/** Real nodes under full load, or with a stopwatch. */
const alone: Settings = { maxWorkers: 1, testTimeout: 120_000, hookTimeout: 120_000 };

/**
 * Keeps the modules of a global setup out of the cache. Vitest 4.1 reads them back as bytes, and
 * then ends at the first stack trace that goes through one.
 */
const uncachedSetup: Plugin = {
  name: 'uncached-setup',
  configureVitest({ experimental_defineCacheKeyGenerator: defineKey }) {
    defineKey(({ environment }) => (environment.name === '__vitest__' ? false : undefined));
  },
};

/** Projects run in the order of their `turn`. Those with the same turn share their workers. */
function project(name: string, turn: number, settings: Settings, include: string[], exclude: string[] = []) {
  // Tests import the packages' sources. Only the processes that they start run the compiled code.
  const conditions = ['seriatim-source'];
  const otherSystems = process.platform === 'linux' ? [] : ['**/*.linux.test.ts'];
  return {
    plugins: settings.globalSetup === undefined ? [] : [uncachedSetup],
    resolve: { conditions },
    ssr: { resolve: { conditions, externalConditions: conditions } },
    test: {
      ...settings,
      setupFiles: ['test/support/seed-fast-check.ts', ...(settings.setupFiles ?? [])],
      // The processes that a test starts get the seed too.
      env: { TEST_SEED: `${TEST_SEED}` },
      name,
      include,
      exclude: [...exclude, ...otherSystems, '**/node_modules/**'],
      sequence: { groupOrder: turn },
    },
  };
}

/**
 * At the end, a long file would leave workers idle. So the files of .ci/tests start in its order,
 * and then those that compile or drive a browser.
 */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ project, moduleId }: TestSpecification): number => {
      const line = CI_LIST.findIndex((entry) => moduleId.startsWith(`${project.config.root}/${entry}`));
      return line === -1 ? CI_LIST.length + Number(project.name !== 'tools') : line;
    };
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}

/** scripts/lib/suites.mjs says which suite runs which projects. */
export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    // The projects share what one of them has transformed, and later runs find it too.
    experimental: { fsModuleCache: true, fsModuleCachePath: MODULE_CACHE },
    coverage: {
      include: ['packages/*/src/**/*.ts'],
      exclude: ['**/generated/**', '**/*.d.ts', 'packages/testkit/**'],
      reporter: ['text-summary', 'html'],
      reportOnFailure: true,
    },
    projects: [
      project(
        'unit',
        0,
        sharingModules,
        ['packages/*/test/**/*.test.ts', 'test/quick/**/*.test.ts'],
        [...SMOKE, ...SLOW, ...LONG_UNIT, ...OWN_PROCESS],
      ),
      project('own-process', 0, inProcess, OWN_PROCESS, [...SMOKE, ...SLOW, ...LONG_UNIT]),
      project('slow', 0, sharingModules, SLOW, OWN_PROCESS),
      project(
        'slow-own-process',
        0,
        inProcess,
        OWN_PROCESS.filter((path) => path.includes('/slow/')),
      ),
      project('smoke', 1, alone, SMOKE),
      project('tools-alone', 1, alone, TOOLS_ALONE),
      project(
        'cluster',
        2,
        sideBySide,
        ['test/{always,long}/**/*.test.ts'],
        [...SLOW, ...SHARED_CLUSTER, ...NEED_TOOLS],
      ),
      project('shared-cluster', 2, onSharedCluster, SHARED_CLUSTER),
      project('tools', 2, sideBySide, NEED_TOOLS, [...TOOLS_ALONE, ...SHARED_CLUSTER]),
      project('simulations', 2, besideRealNodes, ['packages/*/test/**/*.proof.ts'], MUTANTS),
      project('long-unit', 3, inProcess, LONG_UNIT),
      project('mutants', 3, inProcess, MUTANTS),
      project(
        'cluster-proofs',
        4,
        alone,
        ['test/{always,long}/**/*.proof.ts'],
        [...NEED_TOOLS, ...SHARED_CLUSTER],
      ),
    ],
  },
});
