/** Builds the program of each client. A build's name has the hash of its sources. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';
import { findProgram } from '../../../test/support/tools.ts';
import { cached, run } from '../cache.ts';
import type { Client } from './options.ts';

/** nats-go/go.mod has the version of nats.go. */
const NATS_PY_VERSION = '2.17.0';
const JNATS_VERSION = '2.26.4';
const DEPENDENCY_PLUGIN = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1';
const PRINT_DEPENDENCIES = `import sys, tomllib
print(*tomllib.load(sys.stdin.buffer)["project"]["dependencies"], sep="\\n")`;

const here = (path: string): string => join(import.meta.dirname, path);
const library = (path: string, clone: string): string => join(clone, 'clients', path);

/** Each function builds what is missing, and gives the command that the endpoints must follow. */
export const PROGRAMS: Readonly<Record<Client, (clone: string) => string[]>> = {
  typescript: (clone) => [process.execPath, '--import', 'tsx', here('typescript-main.ts'), clone],
  go: (clone) => go('go', library('go', clone), here('go/main.go')),
  'nats.go': () => go('nats.go', here('nats-go'), here('nats-go/main.go')),
  java: (clone) => java(javaClient(clone), 'SeriatimLoad.java'),
  jnats: () => java(jnats(), 'NatsLoad.java'),
  python: (clone) => python(pythonClient(clone), 'seriatim_threads.py'),
  'python-async': (clone) => python(pythonClient(clone), 'seriatim_asyncio.py'),
  'nats-py': () => python([pip('nats-py', [`nats-py==${NATS_PY_VERSION}`])], 'nats_asyncio.py'),
};

export const TYPED_CLIENTS = ['typescript', 'go', 'java', 'python', 'pydantic'] as const;
export type TypedClient = (typeof TYPED_CLIENTS)[number];

/** The programs of `typed-steps`, with the client of any clone. */
export const TYPED_PROGRAMS: Readonly<Record<TypedClient, (clone: string) => string[]>> = {
  typescript: (clone) => [process.execPath, '--import', 'tsx', here('typed-steps/typescript-main.ts'), clone],
  go: (clone) => go('typed-steps', library('go', clone), here('typed-steps/go/main.go')),
  java: (clone) => java(javaClient(clone), 'TypedSteps.java'),
  python: (clone) => [...typedPython(clone), 'dataclasses'],
  pydantic: (clone) => [...typedPython(clone), 'pydantic'],
};

function typedPython(clone: string): string[] {
  return python([...pythonClient(clone), pip('pydantic', ['pydantic'])], 'typed_steps.py');
}

function go(name: string, module: string, file: string): string[] {
  const folder = cached(`${name}-${hashOfSources(module, file)}`, (target) =>
    run(findProgram('go', ['/usr/local/go/bin']), ['build', '-o', join(target, 'load'), file], {
      cwd: module,
    }),
  );
  return [join(folder, 'load')];
}

/** Java compiles the program itself, at its start. */
function java(folder: string, file: string): string[] {
  const classpath = [join(folder, 'classes'), join(folder, '*')].join(delimiter);
  return [findProgram('java'), '-cp', classpath, here(`java/${file}`)];
}

/** Builds a copy, so that it does not disturb a build in the clone. */
function javaClient(clone: string): string {
  return cached(`java-${hashOfSources(library('java', clone), join(clone, 'proto'))}`, (target) => {
    const copy = join(target, 'copy');
    for (const path of ['clients/java', 'proto']) {
      cpSync(join(clone, path), join(copy, path), { recursive: true, filter: isSource });
    }
    const libraries = [`${DEPENDENCY_PLUGIN}:copy-dependencies`, '-DincludeScope=runtime'];
    maven(['compile', ...libraries], join(copy, 'clients/java'), target);
    renameSync(join(copy, 'clients/java/target/classes'), join(target, 'classes'));
    rmSync(copy, { recursive: true });
  });
}

function jnats(): string {
  return cached(`jnats-${JNATS_VERSION}`, (target) =>
    maven([`${DEPENDENCY_PLUGIN}:copy`, `-Dartifact=io.nats:jnats:${JNATS_VERSION}`], target, target),
  );
}

function maven(args: readonly string[], cwd: string, target: string): void {
  const variables = { MAVEN_OPTS: '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' };
  const flags = ['--batch-mode', '--quiet', `-DoutputDirectory=${target}`];
  run(findProgram('mvn'), [...flags, ...args], { cwd, variables });
}

function python(folders: readonly string[], file: string): string[] {
  const path = `PYTHONPATH=${folders.join(delimiter)}`;
  return [findProgram('env'), path, findProgram('python3'), here(`python/${file}`)];
}

/** The client runs from its sources, with the newest libraries that it allows. */
function pythonClient(clone: string): string[] {
  const input = readFileSync(library('python/pyproject.toml', clone));
  const listed = execFileSync(findProgram('python3'), ['-c', PRINT_DEPENDENCIES], {
    input,
    encoding: 'utf8',
  });
  return [library('python/src', clone), pip('python', listed.trim().split('\n'))];
}

function pip(name: string, requirements: readonly string[]): string {
  const program = findProgram('python3');
  // A compiled library fits only one version of Python.
  const version = execFileSync(program, ['--version'], { encoding: 'utf8' });
  const install = ['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', '--no-warn-conflicts'];
  return cached(`${name}-${hashOf([version, ...requirements])}`, (target) =>
    run(program, [...install, '--target', target, ...requirements]),
  );
}

function hashOfSources(...paths: string[]): string {
  const contents = (path: string): string[] => {
    if (!statSync(path).isDirectory()) return [basename(path), readFileSync(path, 'utf8')];
    const entries = readdirSync(path).filter(isSource).sort();
    return entries.flatMap((name) => contents(join(path, name)));
  };
  return hashOf(paths.flatMap(contents));
}

function isSource(path: string): boolean {
  return !/^(?:\..*|bin|target|.*\.md|.*_test\.go)$/.test(basename(path));
}

function hashOf(texts: readonly string[]): string {
  return createHash('sha256').update(JSON.stringify(texts)).digest('hex').slice(0, 16);
}
