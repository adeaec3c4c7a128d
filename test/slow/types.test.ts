/**
 * The type checker covers no tests, and an assertion about a type does nothing at run time. So this
 * test compiles each file that has one. Samples of the public types are in type-samples/.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { repository, sourceFiles } from '../support/source-files.ts';

const ASSERTS_A_TYPE = /^\s*(expectTypeOf|assertType)\b/m;
const BRAND = / & \{ readonly \[brand\].*\}|^declare const brand.*/gm;
const WRONG = "import { expectTypeOf } from 'vitest';\nexpectTypeOf(1).toEqualTypeOf<string>();\n";

it('all assertions about types hold, and a wrong one is found', () => {
  const samples = ['test', 'packages']
    .flatMap((top) => sourceFiles(top, ['.ts']))
    .filter(({ path, text }) => /(^|\/)test\//.test(path) && ASSERTS_A_TYPE.test(text))
    .map(({ path }) => join(repository, path));
  expect(samples).toContain(join(repository, 'test/slow/type-samples/typed-topics.ts'));

  // Inside the clone, where the compiler finds vitest and Node's types.
  const directory = mkdtempSync(join(repository, 'node_modules', '.types-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'wrong.mts'), WRONG);
  const project = { extends: '../../tsconfig.json', include: [], files: [...samples, 'wrong.mts'] };
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(project));
  expect(compileErrors(directory)).toEqual([expect.stringMatching(/^wrong\.mts\(2,\d+\): error/)]);
});

it('only their brands keep group numbers and group keys apart', () => {
  // A copy of the broker, in a place where the compiler finds the broker's dependencies.
  const directory = mkdtempSync(join(repository, 'packages', 'broker', 'node_modules', '.types-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const sample = 'test/slow/type-samples/group-keys.ts';
  for (const path of [sample, 'packages/broker/src', 'packages/broker/package.json', 'package.json']) {
    cpSync(join(repository, path), join(directory, path), { recursive: true });
  }
  const types = join(directory, 'packages/broker/src/partition/state/group-key.ts');
  writeFileSync(types, readFileSync(types, 'utf8').replaceAll(BRAND, ''));
  const project = { extends: join(repository, 'tsconfig.json'), include: [], files: [sample] };
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(project));

  // Without the brands, each assertion that refuses a mix-up fails, and no other line does.
  const lines = readFileSync(join(directory, sample), 'utf8').split('\n');
  const refusals = lines.flatMap((line, at) => (line.includes('.not.') ? `${sample}(${at + 1}` : []));
  const failed = compileErrors(directory).map((error) => error.split(',')[0]);
  expect(refusals.length).toBeGreaterThan(0);
  expect(failed).toEqual(refusals);
});

/** The first line of each error in the project of this directory. */
function compileErrors(directory: string): readonly string[] {
  const tsc = join(repository, 'node_modules', 'typescript', 'bin', 'tsc');
  const { stdout } = spawnSync(process.execPath, [tsc, '--pretty', 'false'], {
    cwd: directory,
    encoding: 'utf8',
  });
  return stdout.match(/^\S.*/gm) ?? [];
}
