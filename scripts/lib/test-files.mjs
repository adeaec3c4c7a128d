/** Finds the test files. A file's path says when it runs; see docs/internals/testing.md. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './prepare.mjs';

/** All test files, with their paths from the clone's top. */
export const TEST_FILES = [
  ...readdirSync(join(root, 'packages')).map((name) => `packages/${name}/test`),
  'test',
]
  .flatMap((folder) => filesIn(folder))
  .filter((path) => /\.(?:test|proof)\.ts$/.test(path))
  .sort();

/**
 * @param {string} folder from the clone's top
 * @param {string} [clone]
 * @returns {string[]} the files in it and below it
 */
export function filesIn(folder, clone = root) {
  if (!existsSync(join(clone, folder))) return [];
  return readdirSync(join(clone, folder), { withFileTypes: true }).flatMap((item) => {
    if (item.name === 'node_modules') return [];
    return item.isDirectory() ? filesIn(`${folder}/${item.name}`, clone) : `${folder}/${item.name}`;
  });
}

/**
 * The one suite that a test file belongs to. Suites such as `ci` and `all` combine these.
 * @param {string} path
 * @returns {string}
 */
export function suiteOf(path) {
  const [top, tier = '', folder = '', tierInPackage] = path.split('/');
  if (top === 'test') return tier === 'always' || tier === 'long' ? folder : tier;
  if (/(?:mutants|mistakes)\.proof\.ts$/.test(path)) return 'mutants';
  if (path.endsWith('.proof.ts')) return 'simulations';
  if (tierInPackage === 'long') return 'long-unit';
  return tierInPackage === 'slow' ? 'slow' : 'quick';
}
