/** Finds the test files. A file's folder says when it runs; see docs/internals/testing.md. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './prepare.mjs';

/**
 * @param {string} folder relative to the repository
 * @returns {string[]} the test files in it and below it
 */
export function testFilesIn(folder) {
  if (!existsSync(join(root, folder))) return [];
  return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .map((path) => `${folder}/${path.replaceAll('\\', '/')}`)
    .filter((path) => /\.(?:test|proof)\.ts$/.test(path))
    .sort();
}

/** The test files of the packages. */
export const PACKAGE_FILES = readdirSync(join(root, 'packages')).flatMap((name) =>
  testFilesIn(`packages/${name}/test`),
);

/** Each folder of `test/long` that has tests is a suite. */
export const LONG_SUITES = [...new Set(testFilesIn('test/long').map((path) => path.split('/')[2] ?? ''))];
