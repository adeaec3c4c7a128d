/**
 * `npm run pack [DIRECTORY]`: makes the tarballs of `seriatim` and of `@seriatim/client`. Each one
 * installs alone.
 */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, posix, resolve } from 'node:path';
import { manifestOf, SCOPE, withDependencies } from './lib/bundles.mjs';
import { CARRIED, carry, NEVER_CARRIED } from './lib/carried.mjs';
import {
  BUNDLES,
  bundled,
  entryFiles,
  SHARED_TYPES,
  thirdPartyDependenciesOf,
  writeFiles,
} from './lib/packages.mjs';
import { prepare, root, run } from './lib/prepare.mjs';
import { VERSION } from './lib/version.mjs';

/** What only a clone needs of a manifest. */
const PRIVATE_FIELDS = ['private', 'packageManager', 'scripts', 'devDependencies', 'seriatim-source'];

/**
 * Writes what all packages have.
 * @param {string} directory
 * @param {string} source the folder with the package's README
 * @param {{ dependencies: Record<string, string>, [field: string]: unknown }} manifest
 */
function stage(directory, source, manifest) {
  const bundleDependencies = CARRIED.filter((name) => name in manifest.dependencies);
  carry(directory, bundleDependencies);
  const text = JSON.stringify(
    { ...manifest, dependencies: { ...manifest.dependencies, ...NEVER_CARRIED }, bundleDependencies },
    (key, value) => (PRIVATE_FIELDS.includes(key) ? undefined : value),
    2,
  );
  writeFiles(directory, [['package.json', `${text}\n`]]);
  cpSync(join(root, 'LICENSE'), join(directory, 'LICENSE'));
  if (existsSync(join(source, 'README.md'))) cpSync(join(source, 'README.md'), join(directory, 'README.md'));
}

/** @param {string} directory */
function stageWhole(directory) {
  cpSync(join(root, 'dist'), join(directory, 'dist'), { recursive: true });
  stage(directory, root, JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')));
}

/** @param {string} directory */
function stageClient(directory) {
  const name = 'client';
  const needed = withDependencies([name]);
  for (const path of needed.map((part) => BUNDLES + part))
    cpSync(join(root, path), join(directory, path), { recursive: true });
  const { exports, peerDependencies = {}, ...rest } = manifestOf(name);
  const entries = Object.fromEntries([
    ...Object.keys(exports).map((subpath) => [
      subpath.slice('./'.length) || 'index',
      posix.join(SCOPE + name, subpath),
    ]),
    ...needed
      .filter((part) => part !== name && SHARED_TYPES.includes(part))
      .map((part) => [part, SCOPE + part]),
  ]);
  writeFiles(directory, entryFiles(entries));
  stage(directory, join(root, 'packages', name), {
    ...rest,
    exports: Object.fromEntries(
      Object.keys(entries).map((entry) => [entry === 'index' ? '.' : `./${entry}`, `./dist/${entry}.cjs`]),
    ),
    main: 'dist/index.cjs',
    // For TypeScript's older way to resolve modules, which does not read `exports`.
    types: 'dist/index.d.cts',
    typesVersions: { '*': { '*': ['dist/*.d.cts', '*'] } },
    files: ['dist'],
    // An entry can set the global `require`.
    sideEffects: undefined,
    dependencies: thirdPartyDependenciesOf(needed),
    optionalDependencies: thirdPartyDependenciesOf(needed, 'optionalDependencies'),
    peerDependencies: Object.fromEntries(
      Object.entries(peerDependencies).filter(([peer]) => !peer.startsWith(SCOPE)),
    ),
  });
}

prepare();
const target = resolve(process.env['INIT_CWD'] ?? '', process.argv[2] ?? join(root, 'packed'));
mkdirSync(target, { recursive: true });
// A pattern such as `*.tgz` must not match tarballs of an earlier version.
const ours = new RegExp(`^seriatim-(?:(?:${bundled().join('|')})-)?\\d+\\.\\d+\\.\\d+.*\\.tgz$`);
for (const file of readdirSync(target)) if (ours.test(file)) rmSync(join(target, file));

const staging = mkdtempSync(join(tmpdir(), 'seriatim-pack-'));
try {
  stageWhole(join(staging, 'seriatim'));
  stageClient(join(staging, 'client'));
  const directories = ['seriatim', 'client'].map((name) => join(staging, name));
  const args = ['pack', '--loglevel=error', '--pack-destination', target, ...directories];
  if (run('npm', args, { quiet: true }) !== 0) throw new Error('npm could not pack; see the lines above');
} finally {
  rmSync(staging, { recursive: true });
}
console.log(`To install Seriatim, run this in your project:

  npm install ${join(target, `seriatim-${VERSION}.tgz`)}

Or only the client, as @seriatim/client:

  npm install ${join(target, `seriatim-client-${VERSION}.tgz`)}`);
