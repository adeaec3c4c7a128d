import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { TEST_SEED } from './scripts/lib/test-seed.mjs';
import { sourceFiles } from './test/support/source-files.ts';

type Settings = NonNullable<TestProjectInlineConfiguration['test']> & { setupFiles?: string[] };

/** Unit tests that run many seeds, or wait for real timeouts. `npm test` leaves them out. */
const LONG_UNIT = [
  'packages/broker/test/**/{client-port,retention-model,traffic-balancer}.test.ts',
  'packages/broker/test/partition/model/model.test.ts',
  'packages/cli/test/**/{bench-consume,consume-command}.test.ts',
  'packages/client/test/**/node-channel.test.ts',
  'packages/storage/test/**/{damage,node-store-crash,shard-segments}.test.ts',
  'packages/testkit/test/**/{deploy-simulation,fairness-cases,fairness-simulation}.test.ts',
];

/** The product gives many warnings once per process, so an earlier file could use one up. */
const COUNT_WARNINGS = sourceFiles('packages', ['.test.ts'])
  .filter(({ text }) => /'emitWarning'|process\.(?:on|once)\('warning'/.test(text))
  .map(({ path }) => path);

/** These fake the global timers, count warnings or need fresh modules. They share no process. */
const OWN_PROCESS = [
  ...COUNT_WARNINGS,
  'packages/broker/test/api/admin/groups.test.ts',
  'packages/broker/test/api/produce/produce.test.ts',
  'packages/cli/test/commands/idle-watch.test.ts',
  'packages/cli/test/output/table.test.ts',
  'packages/client/test/connection/connection-pool.test.ts',
  'packages/client/test/connection/consume-call.test.ts',
  'packages/client/test/connection/{produce-stream,reply-streams}.test.ts',
  'packages/client/test/consumer/postpone.test.ts',
  'packages/client/test/producer/timers.test.ts',
  'packages/console/test/messages.test.ts',
  'packages/sqs/test/{held-groups,receipt-log}.test.ts',
  'packages/storage/test/tables/key-table.test.ts',
  'packages/testing/test/test-broker.test.ts',
];

/** Tests outside `packages/` that start no node. */
const WITHOUT_NODES = ['test/*.test.ts', 'test/{fuzz,peers}/*.test.ts'];

const MUTANTS = ['packages/*/test/**/*{mutants,mistakes}.proof.ts'];

const SMOKE = ['test/smoke/*.test.ts'];

/** These use the nodes of test/support/shared-cluster.ts. */
const SHARED_CLUSTER = [
  'test/compatibility/released-programs.test.ts',
  'test/programs/examples.test.ts',
  'test/sqs/{dead-letters,infrastructure,messages,sending,without-strict}.test.ts',
];

/** These need programs besides Node. `.ci/install-tools` installs them. */
const NEED_TOOLS = [
  'test/console/{checkout,console,parked,steps,timeline,timers}.test.ts',
  'test/kubernetes/*.proof.ts',
  'test/compatibility/released-languages.test.ts',
  'test/languages/*.{proof,test}.ts',
  'test/manual/{operating,pages}.test.ts',
  'test/monitoring/*.test.ts',
  'test/proxies/*.proof.ts',
  'test/recipes/{from-bullmq,outbox}.test.ts',
  'test/sqs/boto3.test.ts',
];

/** All clients play at once. Beside a compiler, they and the nodes would miss their deadlines. */
const CONFORMANCE = ['test/languages/conformance.proof.ts'];

/** Proofs with real nodes run alone. These need not: they have little load and no stopwatch. */
const LIGHT_PROOFS = ['test/*/{hung-bulk,real-input,set-aside,slow-client}.proof.ts'];

/** These load both cores, and so run alone, with the proofs. */
const HEAVY = ['test/*/{backup-under-load,rolling-deploy}.test.ts'];

/** The longest files start first, so that no worker is left alone with one at the end. */
const LONGEST =
  /\/(backup|console|go-client|java-client|kubernetes|nodes|packaging|python-example|repair|slow-client|strangers)\./;

/** Code in the test's own process, mostly in virtual time. The limits only detect a hang. */
const inProcess: Settings = { maxWorkers: 2, testTimeout: 60_000, expect: { poll: { timeout: 10_000 } } };

/** Real nodes mostly wait for timers, so three files share two cores. */
const sideBySide: Settings = {
  maxWorkers: 3,
  testTimeout: 180_000,
  hookTimeout: 180_000,
  expect: { poll: { timeout: 30_000 } },
};

const onSharedCluster: Settings = { ...sideBySide, globalSetup: 'test/support/start-shared-cluster.ts' };

/** Real nodes under full load, or with a stopwatch. */
const alone: Settings = { maxWorkers: 1, testTimeout: 120_000, hookTimeout: 120_000 };

/** Projects run in the order of their `turn`. Those with the same turn share their workers. */
function project(name: string, turn: number, settings: Settings, include: string[], exclude: string[] = []) {
  // Tests import the packages' sources. Only the processes that they start run the compiled code.
  const conditions = ['seriatim-source'];
  const otherSystems = process.platform === 'linux' ? [] : ['**/*.linux.test.ts'];
  return {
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

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const isLong = ({ moduleId, project }: TestSpecification): boolean =>
      project.name !== 'unit' && LONGEST.test(moduleId);
    return [...sorted.filter(isLong), ...sorted.filter((file) => !isLong(file))];
  }
}

/** scripts/lib/suites.mjs says which suite runs which projects. */
export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    projects: [
      project(
        'unit',
        0,
        // The files of a worker share their modules, since importing takes as long as testing.
        // So a test must leave no state behind in a module or a global.
        { ...inProcess, isolate: false, setupFiles: ['test/support/restore-globals.ts'] },
        ['packages/*/test/**/*.test.ts', ...WITHOUT_NODES],
        [...LONG_UNIT, ...OWN_PROCESS],
      ),
      project('own-process', 0, inProcess, OWN_PROCESS),
      project('smoke', 1, alone, SMOKE),
      project('conformance', 1, alone, CONFORMANCE),
      project(
        'cluster',
        2,
        sideBySide,
        ['test/**/*.test.ts'],
        [...WITHOUT_NODES, ...SMOKE, ...SHARED_CLUSTER, ...NEED_TOOLS, ...HEAVY],
      ),
      project('shared-cluster', 2, onSharedCluster, SHARED_CLUSTER),
      project('tools', 2, sideBySide, NEED_TOOLS, CONFORMANCE),
      project('light-proofs', 2, sideBySide, LIGHT_PROOFS),
      project('long-unit', 3, inProcess, LONG_UNIT),
      project('simulations', 3, inProcess, ['packages/*/test/**/*.proof.ts'], MUTANTS),
      project('mutants', 3, inProcess, MUTANTS),
      project('cluster-proofs', 4, alone, ['test/**/*.proof.ts', ...HEAVY], [...NEED_TOOLS, ...LIGHT_PROOFS]),
    ],
  },
});
