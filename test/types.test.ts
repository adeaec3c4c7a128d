/**
 * The type checker covers no tests, and an assertion about a type does nothing at run time. So this
 * test compiles each file that has one. Samples of the public types are in type-samples/.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { repository, sourceFiles } from './support/source-files.ts';

const ASSERTS_A_TYPE = /^\s*(expectTypeOf|assertType)\b/m;
const WRONG = "import { expectTypeOf } from 'vitest';\nexpectTypeOf(1).toEqualTypeOf<string>();\n";

it('all assertions about types hold, and a wrong one is found', () => {
  const samples = ['test', 'packages']
    .flatMap((top) => sourceFiles(top, ['.ts']))
    .filter(({ path, text }) => /(^|\/)test\//.test(path) && ASSERTS_A_TYPE.test(text))
    .map(({ path }) => join(repository, path));
  expect(samples).toContain(join(repository, 'test', 'type-samples', 'typed-topics.ts'));

  // Inside the clone, where the compiler finds vitest and Node's types.
  const directory = mkdtempSync(join(repository, 'node_modules', '.types-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'wrong.mts'), WRONG);
  const project = { extends: '../../tsconfig.json', include: [], files: [...samples, 'wrong.mts'] };
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(project));
  const tsc = join(repository, 'node_modules', 'typescript', 'bin', 'tsc');
  const { stdout } = spawnSync(process.execPath, [tsc, '--pretty', 'false'], {
    cwd: directory,
    encoding: 'utf8',
  });
  expect(stdout.match(/^\S.*/gm)).toEqual([expect.stringMatching(/^wrong\.mts\(2,\d+\): error/)]);
});
