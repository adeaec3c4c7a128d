/** Which test files vitest runs for the suites, for CI and for the pieces of the soak. */
import { relative } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { createVitest } from 'vitest/node';
import { FILES_OF_PIECES } from '../../../scripts/lib/soak-pieces.mjs';
import { ALL_PROJECTS, CI_LIST, SUITES } from '../../../scripts/lib/suites.mjs';
import { suiteOf, TEST_FILES } from '../../../scripts/lib/test-files.mjs';
import { repository, sourceFiles } from '../../support/source-files.ts';

const vitest = await createVitest('test', { root: repository, watch: false, project: ALL_PROJECTS });
afterAll(() => vitest.close());

async function filesRunBy(projects: readonly string[], paths: string[] = []): Promise<string[]> {
  const found = await vitest.globTestSpecifications(paths);
  return found
    .filter(({ project }) => projects.includes(project.name))
    .map(({ moduleId }) => relative(repository, moduleId))
    .sort();
}

it('each test file runs once, in exactly one piece of the soak', async () => {
  const files = ['bench', 'packages', 'scripts', 'test']
    .flatMap((folder) => sourceFiles(folder, ['.test.ts', '.test.tsx', '.proof.ts']))
    .map(({ path }) => path);
  const run = [];
  for (const paths of FILES_OF_PIECES.values()) run.push(...(await filesRunBy(ALL_PROJECTS, paths)));
  expect(run.sort()).toEqual(files.sort());
});

it.each(['quick', 'slow', 'long-unit', 'simulations', 'mutants'])(
  'the suite %s runs the files whose paths say so',
  async (name) => {
    const own = TEST_FILES.filter((path) => suiteOf(path) === name);
    expect(await filesRunBy(SUITES[name].projects)).toEqual(own);
  },
);

it('CI runs all of test/always, no mutant, and nothing of the quick suite twice', async () => {
  const files = await filesRunBy(SUITES['ci'].projects, SUITES['ci'].paths);
  expect(TEST_FILES.filter((path) => path.startsWith('test/always/') && !files.includes(path))).toEqual([]);
  expect(files.filter((path) => ['quick', 'mutants'].includes(suiteOf(path)))).toEqual([]);
});

it('each line of .ci/tests names a test', () => {
  expect(CI_LIST.filter((entry) => !TEST_FILES.some((path) => path.startsWith(entry)))).toEqual([]);
});
