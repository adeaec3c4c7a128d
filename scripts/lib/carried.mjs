/**
 * The packages of other projects that our tarballs carry as `bundleDependencies`. pnpm fails an
 * install if a dependency has an install script that the user has not approved. It does not look
 * for scripts in the packages that a tarball carries.
 */
import { cpSync, existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from './prepare.mjs';

/** `classic-level` and `protobufjs` have install scripts. These dependencies lead to them. */
export const CARRIED = [
  '@grpc/grpc-js',
  '@grpc/proto-loader',
  '@grpc/reflection',
  'grpc-health-check',
  'level',
  'protobufjs',
];

/**
 * What a tarball needs and does not carry. Our types name those of Node, and TypeScript looks for
 * them in the project's own `node_modules`. `protobufjs` needs them too, with the same range.
 */
export const NEVER_CARRIED = { '@types/node': '>=13.7.0' };

/**
 * Copies packages and all that they need from the clone into a package's `node_modules`. The copies
 * are unchanged, so each has its licence, and `classic-level` has its binaries and its source.
 * @param {string} directory the package that carries them
 * @param {readonly string[]} names
 */
export function carry(directory, names) {
  /** @type {Map<string, string>} the original of each copy */
  const originals = new Map();
  const wanted = names.map((name) => ({ name, parent: root, parentCopy: directory }));
  // Breadth first: a package has all its dependencies in place before they look for their own.
  for (const { name, parent, parentCopy } of wanted) {
    const installed = lookupPaths(parent, name).find((path) => existsSync(path));
    if (installed === undefined) throw new Error(`${parent} needs ${name}, which is not installed`);
    const original = realpathSync(installed);
    const visible = lookupPaths(parentCopy, name).find((path) => originals.has(path));
    if (visible !== undefined && originals.get(visible) === original) continue;

    // A second version goes inside the package that needs it.
    const copy = join(visible === undefined ? directory : parentCopy, 'node_modules', name);
    cpSync(original, copy, { recursive: true, filter: (path) => path !== join(original, 'node_modules') });
    originals.set(copy, original);
    const { dependencies = {} } = JSON.parse(readFileSync(join(original, 'package.json'), 'utf8'));
    for (const needed of Object.keys(dependencies))
      if (!(needed in NEVER_CARRIED)) wanted.push({ name: needed, parent: original, parentCopy: copy });
  }
}

/**
 * Where Node looks for a package that a module in this folder names, nearest first.
 * @param {string} folder
 * @param {string} name
 * @returns {string[]}
 */
const lookupPaths = (folder, name) => [
  join(folder, 'node_modules', name),
  ...(dirname(folder) === folder ? [] : lookupPaths(dirname(folder), name)),
];
