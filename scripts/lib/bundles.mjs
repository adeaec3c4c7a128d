/**
 * The compiled packages as CommonJS, which `require`, `import`, Jest and bundlers all load. Each
 * package that users install carries the bundles that it needs, so it depends on no package of
 * ours. docs/decisions/clients/033-one-package.md gives the reasons.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { isAbsolute, join, posix, relative, sep } from 'node:path';
import { root } from './prepare.mjs';

export const SCOPE = '@seriatim/';

/** These dependencies are bundled, and users don't install them. */
export const INLINED = [
  // ES modules, which Yarn's Plug'n'Play can't `require`.
  '@exodus/bytes',
  'get-east-asian-width',
  // It names its own parts with ranges, whose later versions may refuse our oldest Node.
  '@aws-sdk/client-s3',
];

/**
 * The bundled packages of other projects. A node would load about 100 files for each of the last
 * two. They stay dependencies, because our types name them.
 */
const BUNDLED = [...INLINED, 'prom-client', 'zod'];

/**
 * @typedef {object} Manifest
 * @property {string} name
 * @property {string} version
 * @property {Record<string, { 'seriatim-source': string, default: string }>} exports
 * @property {Record<string, string>} [bin]
 * @property {Record<string, string>} [dependencies]
 * @property {Record<string, string>} [optionalDependencies]
 * @property {Record<string, string>} [peerDependencies]
 */

/** @typedef {Map<string, string>} Files contents by path, with `/` between folders */

/**
 * @param {string} name the package's folder in packages/
 * @returns {Manifest}
 */
export const manifestOf = (name) => JSON.parse(read(name, 'package.json'));

/**
 * The packages, and all packages of ours that they need.
 * @param {readonly string[]} names
 */
export function withDependencies(names) {
  const all = new Set(names);
  for (const name of all) {
    const { dependencies, peerDependencies } = manifestOf(name);
    for (const needed of Object.keys({ ...dependencies, ...peerDependencies })) {
      if (needed.startsWith(SCOPE)) all.add(needed.slice(SCOPE.length));
    }
  }
  return [...all];
}

/**
 * A hash of all that the bundles of these packages are made from.
 * @param {readonly string[]} names
 */
export function fingerprintOf(names) {
  const hash = createHash('sha256');
  for (const name of names) {
    const compiled = modulesOf(name).flatMap((path) => [`${path}.js`, `${path}.d.ts`]);
    for (const path of ['package.json', ...compiled, ...assetsOf(name)]) hash.update(read(name, path));
  }
  return hash.digest('hex');
}

/**
 * Bundles one package. The paths of the result begin with the package's name.
 * @param {string} name
 * @param {string} build bundles with the same text here share their modules in a process
 * @returns {Promise<Files>}
 */
export async function bundle(name, build) {
  const { version } = manifestOf(name);
  const manifest = { name: SCOPE + name, version, type: 'commonjs' };
  /** @type {Files} */
  const files = new Map([[`${name}/package.json`, `${JSON.stringify(manifest)}\n`]]);
  for (const path of assetsOf(name)) files.set(`${name}/${path}`, read(name, path));
  for (const module of modulesOf(name)) {
    const path = `${name}/${module}.d.ts`;
    files.set(path, withRelativeImports(path, read(name, `${module}.d.ts`)));
  }
  for (const { fileName, code, moduleIds } of await chunksOf(name)) {
    for (const [file, text] of licensesOf(moduleIds)) files.set(`${name}/${file}`, text);
    const path = `${name}/${fileName}`;
    files.set(path, loadedOnce(path, build, withRealTimers(withRelativeImports(path, asAscii(code)))));
  }
  return files;
}

/**
 * The path of the bundle that a name such as `@seriatim/protocol/words` means.
 * @param {string} specifier
 */
export function bundlePathOf(specifier) {
  const [name = '', ...subpath] = specifier.slice(SCOPE.length).split('/');
  const target = manifestOf(name).exports[['.', ...subpath].join('/')];
  if (target === undefined) throw new Error(`${SCOPE}${name} does not export ${specifier}`);
  return posix.join(name, target.default);
}

/** @param {string} name @param {string} path */
const read = (name, path) => readFileSync(join(root, 'packages', name, path), 'utf8');

/** @param {string} name @param {string} folder */
function filesIn(name, folder) {
  const directory = join(root, 'packages', name, folder);
  if (!existsSync(directory)) return [];
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return paths.map((path) => path.replaceAll(sep, '/')).sort();
}

/**
 * The compiled modules, without extension. `dist` can also hold modules whose source is gone.
 * @param {string} name
 */
const modulesOf = (name) =>
  filesIn(name, 'src')
    .filter((path) => /(?<!\.d)\.ts$/.test(path))
    .map((path) => `dist/${path.slice(0, -'.ts'.length)}`);

/** The commands and the console's pages. @param {string} name */
const assetsOf = (name) =>
  ['bin', 'dist/console'].flatMap((folder) => filesIn(name, folder).map((path) => `${folder}/${path}`));

/**
 * One chunk for each export and each command, and chunks for what they share.
 * @param {string} name
 */
async function chunksOf(name) {
  const { rolldown } = await import('rolldown');
  const home = join(root, 'packages', name);
  const { exports, bin = {} } = manifestOf(name);
  const entries = [
    ...Object.values(exports).map((target) => posix.normalize(target.default)),
    ...Object.values(bin).flatMap((path) => /dist\/\S+\.js/.exec(read(name, path)) ?? []),
  ];
  const bundler = await rolldown({
    cwd: home,
    input: Object.fromEntries(entries.map((path) => [path.slice(0, -'.js'.length), join(home, path)])),
    platform: 'node',
    external: (id, importer = root) =>
      foreignFolderOf(importer) !== undefined
        ? isBuiltin(id)
        : !id.startsWith('.') && !isAbsolute(id) && !BUNDLED.some((one) => `${id}/`.startsWith(`${one}/`)),
    plugins: [
      {
        // Each module keeps the URL of its compiled file. `__dirname` would depend on the folder of
        // the chunk, so the URL begins at the package's `dist/index.js`.
        name: 'import.meta.url',
        transform(code, id) {
          const path = JSON.stringify(`/${relative(join(home, 'dist'), id).replaceAll(sep, '/')}`);
          const url = `require('node:url').pathToFileURL(require.resolve('${SCOPE}${name}') + '/..' + ${path})`;
          return code.replaceAll('import.meta.url', url);
        },
      },
    ],
  });
  const { output } = await bundler.generate({
    format: 'cjs',
    strict: false,
    // Jest runs `import()` only with an experimental flag.
    dynamicImportInCjs: false,
    chunkFileNames: 'dist/shared-[name].js',
  });
  await bundler.close();
  return output.filter((chunk) => chunk.type === 'chunk');
}

/**
 * The folder of another project's package that has this file, relative to the clone.
 * @param {string} path
 */
const foreignFolderOf = (path) =>
  /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(relative(root, path).replaceAll(sep, '/'))?.[0];

/**
 * The licences of the other projects that have code in a chunk.
 * @param {readonly string[]} paths of the chunk's modules
 * @returns {[string, string][]}
 */
function licensesOf(paths) {
  const folders = new Set(paths.filter(isAbsolute).flatMap((path) => foreignFolderOf(path) ?? []));
  return [...folders].flatMap((folder) => {
    const file = readdirSync(join(root, folder)).find((one) => /^licen[cs]e/i.test(one));
    if (file === undefined && sharesAwsLicense(folder)) return [];
    if (file === undefined) throw new Error(`${folder} has no licence file, so it can't be bundled`);
    const name = folder.replace(/.*node_modules\/@?/, '').replace('/', '-');
    return [[`LICENSE-${name}`, readFileSync(join(root, folder, file), 'utf8')]];
  });
}

/**
 * A few parts of the AWS SDK have no licence file. That of `@aws-sdk/client-s3` has their terms.
 * @param {string} folder
 */
function sharesAwsLicense(folder) {
  const { name, license } = JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'));
  return name.startsWith('@aws-sdk/') && license === 'Apache-2.0';
}

/**
 * Replaces the names of our packages with paths. Yarn resolves a name only if a manifest lists it.
 * @param {string} path of the file
 * @param {string} text
 */
const withRelativeImports = (path, text) =>
  text.replace(/(?<=(?:from |import\(|require(?:\.resolve)?\()["'])@seriatim\/[\w/-]+/g, (specifier) =>
    `./${posix.relative(posix.dirname(path), bundlePathOf(specifier))}`.replace(/^\.\/\.\./, '..'),
  );

/**
 * An ES module keeps the functions that it has imported, but CommonJS looks them up at each call.
 * A copy of the module keeps the real timers when a test runner replaces them with fake timers.
 * @param {string} code
 */
const withRealTimers = (code) => code.replace(/require\("node:timers(?:\/promises)?"\)/g, '({ ...$& })');

/**
 * One other character would make Node decode the whole file slowly, and keep two bytes for each.
 * @param {string} code
 */
const asAscii = (code) =>
  code.replace(/[\x80-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

/**
 * A project can install several packages that carry this bundle. The first copy that loads gives
 * its exports to the others, so that `instanceof` works across the packages.
 * @param {string} path
 * @param {string} build
 * @param {string} code
 */
const loadedOnce = (path, build, code) => `'use strict';
const $loaded = (globalThis[Symbol.for('seriatim ${build}')] ??= {});
if ($loaded['${path}']) module.exports = $loaded['${path}'];
else {
${code}
$loaded['${path}'] = module.exports;
}
`;
