/** The packages that users install: `seriatim` and `@seriatim/client`. */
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
export const bundled = () => withDependencies(['cli', 'testing', 'opentelemetry', 'postgres']);

/**
 * The packages of other projects that these packages of ours need, with their versions.
 * @param {readonly string[]} names
 * @param {'dependencies' | 'optionalDependencies'} [field]
 */
export const thirdPartyDependenciesOf = (names, field = 'dependencies') =>
  Object.fromEntries(
    names
      .flatMap((name) => Object.entries(manifestOf(name)[field] ?? {}))
      .filter(([dependency]) => !dependency.startsWith(SCOPE) && !INLINED.includes(dependency)),
  );

/** What each entry of `seriatim` exports. */
const ENTRIES = {
  index: '@seriatim/client',
  testing: '@seriatim/testing',
  opentelemetry: '@seriatim/opentelemetry',
  postgres: '@seriatim/postgres',
  protocol: '@seriatim/protocol',
};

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

/** The parts whose types appear in the types of other parts. */
export const SHARED_TYPES = ['client', 'protocol'];

/**
 * The code and the types of a package's entries, by their paths in the package.
 * @param {Record<string, string>} entries what each entry exports, such as `@seriatim/client`
 * @returns {[string, string][]}
 */
export function entryFiles(entries) {
  const shared = Object.keys(entries).filter((entry) =>
    SHARED_TYPES.some((name) => entries[entry] === SCOPE + name),
  );
  return Object.entries(entries).flatMap(([entry, specifier]) => {
    const target = `./${posix.relative('dist', BUNDLES + bundlePathOf(specifier))}`;
    // In a user's declarations, TypeScript names a type only through a module that it has loaded.
    const imports = shared.filter((other) => other !== entry).map((other) => `import './${other}.cjs';\n`);
    return [
      [`dist/${entry}.cjs`, `${REQUIRE_IN_A_BUNDLE}module.exports = require('${target}');\n`],
      [`dist/${entry}.d.cts`, `${imports.join('')}export * from '${target}';\n`],
    ];
  });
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
    writeFiles(draft, entryFiles(ENTRIES));
    writeFileSync(join(draft, 'dist', 'build'), build);
    if (isBuilt()) return;
    try {
      renameSync(dist, join(draft, 'old'));
    } catch {
      // The folder is missing, or lies in a lower layer of a container's image.
      if (!isBuilt()) rmSync(dist, { recursive: true, force: true });
    }
    renameSync(join(draft, 'dist'), dist);
  } catch (error) {
    if (!isBuilt()) throw error;
  } finally {
    rmSync(draft, { recursive: true });
  }
}
