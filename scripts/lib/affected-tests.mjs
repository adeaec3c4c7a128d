/** Which tests a change can affect. In doubt, a test counts as affected. */
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { filesIn } from './test-files.mjs';

/** These decide how every test is installed, compiled or run. */
const AFFECTS_ALL =
  /(?:^|\/)(?:package|tsconfig[\w.]*)\.json$|^pnpm-|^vitest\.config\.ts$|^scripts\/(?:lib\/|test\.mjs)|^test\/support\/(?:closed-files|seed-fast-check|restore-globals|source-files)\.ts$/;
/** A test with one of these can read any file, or start the built programs. */
const LOOKS_OUTSIDE =
  /'node:(?:fs|fs\/promises|child_process|worker_threads|module)'|\bimport\.meta\b|\bimport\(\s*[^'\s]|Snapshot\(/;
const PRODUCT = /^packages\/([^/]+)\/src\//;
const CONSOLE = ['packages/console/src', 'packages/console/scripts'];
/** The compiler checks imports of types, and no test sees them. */
const IMPORT = /^\s*(?:import|export)\b(?! type )(?:[^'";]*?\bfrom)?\s*'([^']+)'|\bimport\(\s*'([^']+)'/gm;

/**
 * A test is affected if it imports a changed file, also through others. Imports don't show what a
 * test reads or starts. So every change affects the tests in `test`, and those that use files or
 * processes.
 * @param {string} clone
 * @param {readonly string[]} tests
 * @param {readonly string[]} changes
 * @returns {string[]} some of `tests`
 */
export function affectedTests(clone, tests, changes) {
  if (changes.length === 0) return [];
  if (changes.some((path) => AFFECTS_ALL.test(path))) return [...tests];
  const affected = new Set([...changes, ...tests.filter((path) => path.startsWith('test/'))]);
  /** @type {Map<string, string[]>} */
  const usersOf = new Map(tests.map((path) => [path, []]));
  for (const path of usersOf.keys()) {
    const text = sourceOf(clone, path);
    if (!PRODUCT.test(path) && LOOKS_OUTSIDE.test(text)) affected.add(path);
    for (const used of [...importsOf(clone, path, text), ...loadedBy(clone, path, text, changes)])
      usersOf.set(used, [...(usersOf.get(used) ?? []), path]);
  }
  for (const path of affected) for (const user of usersOf.get(path) ?? []) affected.add(user);
  return tests.filter((path) => affected.has(path));
}

/**
 * @param {string} clone
 * @param {string} path
 * @returns {string} empty for a file that is deleted, or is no code
 */
function sourceOf(clone, path) {
  const file = join(clone, path);
  return /\.(?:tsx?|m?js)$/.test(path) && existsSync(file) ? readFileSync(file, 'utf8') : '';
}

/**
 * @param {string} clone
 * @param {string} path
 * @param {string} text
 * @returns {string[]} the files of the clone that this one imports
 */
function importsOf(clone, path, text) {
  return [...text.matchAll(IMPORT)].flatMap(([, statement, call]) => {
    const specifier = statement ?? call ?? '';
    if (specifier.startsWith('.')) return posix.join(posix.dirname(path), specifier);
    const [isOurs, name, entry = ''] = /^(?:seriatim|@seriatim\/([^/]+))(\/.+)?$/.exec(specifier) ?? [];
    if (isOurs === undefined) return [];
    const folder = name === undefined ? '.' : `packages/${name}`;
    const manifest = join(clone, folder, 'package.json');
    if (!existsSync(manifest)) return [];
    const source = JSON.parse(readFileSync(manifest, 'utf8')).exports?.[`.${entry}`];
    return source?.['seriatim-source'] === undefined ? [] : posix.join(folder, source['seriatim-source']);
  });
}

/**
 * Source that asks where it is can load any file of its package. The broker also loads the console.
 * @param {string} clone
 * @param {string} path
 * @param {string} text
 * @param {readonly string[]} changes has the deleted files
 * @returns {string[]}
 */
function loadedBy(clone, path, text, changes) {
  const [, name] = PRODUCT.exec(path) ?? [];
  if (name === undefined || !text.includes('import.meta')) return [];
  const folders = [`packages/${name}/src`, ...(name === 'broker' ? CONSOLE : [])];
  return folders.flatMap((folder) => [
    ...filesIn(folder, clone),
    ...changes.filter((changed) => changed.startsWith(`${folder}/`)),
  ]);
}
