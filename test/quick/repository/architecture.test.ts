/**
 * The arrows between packages, and what no source file may hold (docs/internals/architecture.md).
 */
import { readdirSync, readFileSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { join, posix } from 'node:path';
import { describe, expect, it } from 'vitest';
import { bundled, thirdPartyDependenciesOf } from '../../../scripts/lib/packages.mjs';
import { importsOf, repository, type SourceFile, sourceFiles } from '../../support/source-files.ts';

/**
 * What each package may import of the others. `testkit` is for tests and stands outside the
 * product.
 */
const arrows: Readonly<Record<string, readonly string[]>> = {
  raft: [],
  bytes: [],
  multiraft: ['raft', 'bytes'],
  storage: ['multiraft', 'raft', 'bytes'],
  protocol: ['bytes'],
  broker: ['protocol', 'storage', 'multiraft', 'raft', 'bytes', 'work'],
  client: ['protocol'],
  work: ['client', 'protocol'],
  console: ['protocol'],
  sqs: ['client', 'protocol'],
  opentelemetry: ['client'],
  postgres: ['client', 'protocol'],
  cli: ['client', 'protocol', 'broker', 'sqs'],
  testing: ['client', 'protocol', 'broker', 'storage', 'multiraft'],
  testkit: ['bytes', 'raft', 'multiraft', 'storage', 'protocol', 'broker', 'client'],
};

/** What these files draw must differ between two runs: ports and addresses. */
const UNSEEDED = ['test/long/kubernetes/pod-process.ts', 'test/support/free-ports.ts'];

const scope = '@seriatim/';
const packageNames = Object.keys(arrows);

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}
const readJson = (path: string): unknown => JSON.parse(readFileSync(join(repository, path), 'utf8'));
const manifestOf = (name: string): Manifest => readJson(`packages/${name}/package.json`) as Manifest;
const dependenciesOf = (name: string): string[] =>
  Object.keys({ ...manifestOf(name).dependencies, ...manifestOf(name).peerDependencies });

/** Package that a bare specifier names: `@a/b/c` → `@a/b`, `x/y` → `x`. */
const packageOf = (specifier: string): string =>
  specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');

const isRelative = (specifier: string): boolean => specifier.startsWith('.');
const isBuiltin = (specifier: string): boolean =>
  specifier.startsWith('node:') || builtinModules.includes(specifier);

/** What is wrong with the imports of one source file of a package. */
function wrongImports(name: string, file: SourceFile, dependencies: ReadonlySet<string>): string[] {
  const wrong: string[] = [];
  for (const specifier of importsOf(file)) {
    if (isRelative(specifier)) {
      const target = posix.join(posix.dirname(file.path), specifier);
      if (!target.startsWith(`packages/${name}/src/`)) wrong.push(`${file.path}: ${specifier} leaves src`);
    } else if (isBuiltin(specifier)) {
      if (name === 'raft') wrong.push(`${file.path}: the core may not import ${specifier}`);
    } else if (!dependencies.has(packageOf(specifier))) {
      wrong.push(`${file.path}: ${specifier} is not a dependency of ${scope}${name}`);
    }
  }
  return wrong;
}

describe('packages', () => {
  it('are those of the architecture, no more and no fewer', () => {
    expect(readdirSync(join(repository, 'packages')).sort()).toEqual([...packageNames].sort());
  });

  it.each(packageNames)('%s depends on the packages its arrows name and on no other', (name) => {
    const dependencies = dependenciesOf(name);
    const ours = dependencies.filter((dependency) => dependency.startsWith(scope));
    const allowed = new Set((arrows[name] ?? []).map((target) => scope + target));
    expect(ours.filter((dependency) => !allowed.has(dependency))).toEqual([]);
  });

  it.each(packageNames)('%s imports only itself, its dependencies and Node', (name) => {
    const dependencies = new Set(dependenciesOf(name));
    const files = sourceFiles(`packages/${name}/src`, ['.ts', '.tsx']);
    expect(files.flatMap((file) => wrongImports(name, file, dependencies))).toEqual([]);
  });

  it('have the dependencies of the package seriatim, which bundles them', () => {
    for (const field of ['dependencies', 'optionalDependencies'] as const)
      expect((readJson('package.json') as Manifest)[field]).toEqual(
        thirdPartyDependenciesOf(bundled(), field),
      );
  });

  it.each(packageNames.filter((name) => name !== 'testkit'))('%s does not reach the testkit', (name) => {
    const all = { ...manifestOf(name).dependencies };
    expect(Object.keys(all)).not.toContain(`${scope}testkit`);
  });

  it('references of the TypeScript projects follow the same arrows', () => {
    for (const name of packageNames) {
      const config = readJson(`packages/${name}/tsconfig.json`) as {
        references?: readonly { path: string }[];
      };
      const targets = (config.references ?? []).map((reference) => posix.basename(reference.path));
      expect(targets.filter((target) => !(arrows[name] ?? []).includes(target))).toEqual([]);
    }
  });

  it('the core is compiled without types of a platform, so a timer or Buffer in it is a compile error', () => {
    const own = readJson('packages/raft/tsconfig.json') as {
      compilerOptions?: { types?: readonly string[] };
    };
    const base = readJson('tsconfig.base.json') as { compilerOptions: { types: readonly string[] } };
    expect(own.compilerOptions?.types ?? base.compilerOptions.types).toEqual([]);
  });
});

describe('source files', () => {
  const everything = [
    ...packageNames.flatMap((name) => sourceFiles(`packages/${name}`, ['.ts', '.tsx', '.js'])),
    ...sourceFiles('test', ['.ts']),
    ...sourceFiles('bench', ['.ts']),
    ...sourceFiles('scripts', ['.mjs', '.ts']),
  ];

  it('hold nothing that silences the compiler or is left to do', () => {
    const words = ['@ts-' + 'ignore', '@ts-' + 'expect-error', '@ts-' + 'nocheck', 'TO' + 'DO', 'FIX' + 'ME'];
    const found = everything.flatMap((file) =>
      words.filter((word) => file.text.includes(word)).map((word) => `${file.path}: ${word}`),
    );
    expect(found).toEqual([]);
  });

  it('tests take their random choices from the seed', () => {
    const tests = [...everything, ...sourceFiles('test', ['.mjs'])].filter(({ path }) =>
      /^(?:bench|test|packages\/[^/]+\/test)\//.test(path),
    );
    const unseeded = tests.filter(({ text }) => /Math\.random\b|\brandomInt\(/.test(text));
    expect(unseeded.map(({ path }) => path).sort()).toEqual(UNSEEDED);
  });

  it('tests are never skipped or run alone', () => {
    const pattern = /\b(?:it|test|describe)\.(?:skip|skipIf|runIf|only|todo)\b|\b(?:context|ctx)\.skip\(/;
    const found = everything.filter(
      (file) => /\.(?:test|proof)\.ts$/.test(file.path) && pattern.test(file.text),
    );
    expect(found.map((file) => file.path)).toEqual([]);
  });
});
