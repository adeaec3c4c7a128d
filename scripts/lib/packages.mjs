/** The packages that users install: `seriatim`, and one for each name in the scope `@seriatim`. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import {
  bundle,
  bundlePathOf,
  fingerprintOf,
  INLINED,
  manifestOf,
  SCOPE,
  withDependencies,
} from './bundles.mjs';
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
      .filter(([dependency]) => !dependency.startsWith(SCOPE) && dependency !== INLINED),
  );

/** The part that each entry of `seriatim` exports. */
const ENTRIES = { index: 'client', testing: 'testing', opentelemetry: 'opentelemetry', protocol: 'protocol' };

/**
 * An ES module that esbuild has bundled has no `require`. Our dependencies need it to load Node's
 * own modules, and esbuild looks for it among the globals.
 */
const REQUIRE_IN_A_BUNDLE = `try {
  require('node:module');
} catch {
  const { createRequire } = process.getBuiltinModule('node:module');
  globalThis.require = createRequire(process.argv[1] ?? process.execPath);
}
`;

/**
 * The code and the types of an entry, by their paths in the package.
 * @param {string} entry
 * @param {string} specifier what it exports
 * @param {readonly string[]} related modules that export the types that this entry uses. When
 *   TypeScript writes a user's declarations, it can name a type only through a module that it
 * knows.
 * @returns {[string, string][]}
 */
export function entryFiles(entry, specifier, related) {
  const target = `./${posix.relative('dist', BUNDLES + bundlePathOf(specifier))}`;
  const imports = related.map((module) => `// @ts-ignore: optional\nimport '${module}';\n`).join('');
  return [
    [`dist/${entry}.cjs`, `${REQUIRE_IN_A_BUNDLE}module.exports = require('${target}');\n`],
    [`dist/${entry}.d.cts`, `${imports}export * from '${target}';\n`],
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
  for (const path of ['scripts/lib/bundles.mjs', 'scripts/lib/packages.mjs', 'pnpm-lock.yaml'])
    hash.update(readFileSync(join(root, path)));
  const build = hash.digest('hex').slice(0, 16);
  const dist = join(root, 'dist');
  const isBuilt = () =>
    existsSync(join(dist, 'build')) && readFileSync(join(dist, 'build'), 'utf8') === build;
  if (isBuilt()) return;

  // Running nodes read from `dist`, and another build can run at the same time. So the new folder
  // takes the place of the old folder only when it is complete.
  const draft = mkdtempSync(join(root, 'node_modules', '.draft-'));
  try {
    for (const name of names) writeFiles(join(draft, BUNDLES), await bundle(name, build));
    for (const [entry, name] of Object.entries(ENTRIES)) {
      const related = ['index', 'protocol'].filter((other) => other !== entry);
      writeFiles(
        draft,
        entryFiles(
          entry,
          SCOPE + name,
          related.map((other) => `./${other}.cjs`),
        ),
      );
    }
    writeFileSync(join(draft, 'dist', 'build'), build);
    if (isBuilt()) return;
    if (existsSync(dist)) renameSync(dist, join(draft, 'old'));
    renameSync(join(draft, 'dist'), dist);
  } catch (error) {
    if (!isBuilt()) throw error;
  } finally {
    rmSync(draft, { recursive: true });
  }
}
