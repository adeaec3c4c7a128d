/** The one build of clients/java that its proof and its conformance driver share. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository, sourceFiles } from './source-files.ts';
import { findProgram } from './tools.ts';
import { run } from './user-project.ts';

export const JAVA_CLIENT: string = join(repository, 'clients', 'java');

/** For a JVM that runs only briefly, beside other processes. */
export const JVM_FLAGS: readonly string[] = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];

/** Lets `TestBroker` find the program of this clone. */
export const TEST_BROKER_VARIABLES: Readonly<Record<string, string>> = {
  SERIATIM_BIN: join(repository, 'packages/cli/bin/seriatim.js'),
};

/** With a repository of its own, Maven neither finds nor replaces the user's installed copy. */
export const REPOSITORY_DIRECTORY: string = join(JAVA_CLIENT, '.repository');
export const OWN_REPOSITORY: string = `-Dmaven.repo.local=${REPOSITORY_DIRECTORY}`;
const MAVEN_FLAGS = ['--batch-mode', '--quiet', OWN_REPOSITORY];
const MAVEN_VARIABLES = { MAVEN_OPTS: JVM_FLAGS.join(' ') };

/** Takes the hash of the sources, and then the command that builds them. */
const BUILD_UNLESS_CURRENT = `
stamp=target/built-$1; shift
[ -e "$stamp" ] || { rm -rf target .repository/seriatim && "$@" && touch "$stamp"; }`;

export const maven = (args: readonly string[], directory: string, variables = {}): Promise<string> =>
  run(findProgram('mvn'), [...MAVEN_FLAGS, ...args], directory, { ...MAVEN_VARIABLES, ...variables });

/** Runs checks in the library's folder. Two runs take turns, because they write the same report. */
export function checkJavaClient(args: readonly string[]): Promise<string> {
  const command = [findProgram('mvn'), ...MAVEN_FLAGS, '-Plint', ...args];
  return run(findProgram('flock'), ['checkstyle.xml', ...command], JAVA_CLIENT, MAVEN_VARIABLES);
}

/** Compiles with warnings as errors, and installs. A second process waits for the first one. */
export async function installJavaClient(): Promise<void> {
  const sources = [
    ...sourceFiles('clients/java/src', ['.java']),
    readFileSync(join(JAVA_CLIENT, 'pom.xml'), 'utf8'),
    ...sourceFiles('proto', ['.proto']),
  ];
  const hash = createHash('sha256').update(JSON.stringify(sources)).digest('hex');
  const install = [
    findProgram('mvn'),
    ...MAVEN_FLAGS,
    '-Plint',
    '-Dquick',
    '-DskipTests',
    '-Dcheckstyle.skip',
    'install',
  ];
  const script = ['sh', '-c', BUILD_UNLESS_CURRENT, 'sh', hash, ...install];
  await run(findProgram('flock'), ['pom.xml', ...script], JAVA_CLIENT, MAVEN_VARIABLES);
}

/** The blocks of one language in a Markdown file of the clone. */
export function blocksOf(language: string, path: string): string[] {
  const blocks = readFileSync(join(repository, path), 'utf8').matchAll(/^```(\w*).*?\n(.*?)^```$/gms);
  return [...blocks].filter(([, name]) => name === language).map(([, , code]) => code ?? '');
}
