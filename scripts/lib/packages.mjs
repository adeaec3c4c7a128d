/** The packages that users install: `seriatim`, and one for each name in the scope `@seriatim`. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { bundle, bundlePathOf, fingerprintOf, manifestOf, SCOPE, withDependencies } from './bundles.mjs';
import { root } from './prepare.mjs';

/** In a `node_modules` folder, TypeScript treats all copies of a package as one. */
export const BUNDLES = `dist/node_modules/${SCOPE}`;

/** The packages whose code is in `seriatim`. */
export const bundled = () => withDependencies(['cli', 'testing', 'opentelemetry']);

/**
 * The packages of other projects that these packages of ours need, with their versions.
 * @param {readonly string[]} names
 */
export const thirdPartyDependenciesOf = (names) =>
  Object.fromEntries(
    names
      .flatMap((name) => Object.entries(manifestOf(name).dependencies ?? {}))
      .filter(([dependency]) => !dependency.startsWith(SCOPE)),
  );

/** What the entries of `seriatim` export. */
const ENTRIES = { index: 'client', testing: 'testing', opentelemetry: 'opentelemetry' };

/**
 * An ES module that esbuild has bundled has neither `__filename` nor `require`. Our dependencies
 * need `require` to load Node's own modules, and esbuild looks for it among the globals.
 */
const REQUIRE_IN_A_BUNDLE = `if (typeof __filename === 'undefined') {
  const { createRequire } = process.getBuiltinModule('node:module');
  globalThis.require ??= createRequire(process.argv[1] ?? process.execPath);
}
`;

/**
 * The code and the types of an entry, by their paths in the package.
 * @param {string} entry
 * @param {string} specifier what it exports
 * @returns {[string, string][]}
 */
export function entryFiles(entry, specifier) {
  const target = `./${posix.relative('dist', BUNDLES + bundlePathOf(specifier))}`;
  return [
    [`dist/${entry}.cjs`, `${REQUIRE_IN_A_BUNDLE}module.exports = require('${target}');\n`],
    [`dist/${entry}.d.cts`, `export * from '${target}';\n`],
  ];
}

/**
 * @param {string} directory
 * @param {Iterable<[string, string]>} files
 */
export function writeFiles(directory, files) {
  for (const [path, text] of files) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
  }
}

/** Builds the package `seriatim` into the clone's top `dist`, unless that is up to date. */
export async function buildPackage() {
  const names = bundled();
  const hash = createHash('sha256').update(fingerprintOf(names));
  for (const script of ['bundles.mjs', 'packages.mjs'])
    hash.update(readFileSync(join(import.meta.dirname, script)));
  const build = hash.digest('hex').slice(0, 16);
  const stamp = join(root, 'dist', 'build');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === build) return;

  // A build that is interrupted must not leave half a package.
  const draft = mkdtempSync(join(root, 'node_modules', '.draft-'));
  for (const name of names) writeFiles(join(draft, BUNDLES), await bundle(name, build));
  for (const [entry, name] of Object.entries(ENTRIES)) writeFiles(draft, entryFiles(entry, SCOPE + name));
  writeFileSync(join(draft, 'dist', 'build'), build);
  rmSync(join(root, 'dist'), { recursive: true, force: true });
  renameSync(join(draft, 'dist'), join(root, 'dist'));
  rmSync(draft, { recursive: true });
}
