/**
 * The clients for Go, Python and Java keep what their releases offered. The programs in a folder
 * were written for one release, and ran on it. Never change them: add a folder for a new release.
 */
import { mkdtempSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runWithGo } from '../../conformance/drivers/go.ts';
import { checkJavaClient, installJavaClient, JAVA_CLIENT, JVM_FLAGS } from '../../support/java-library.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { developmentPython, installPythonClient, PYTHON_CLIENT } from '../../support/python-package.ts';
import { findProgram } from '../../support/tools.ts';
import { INSTALL_MILLISECONDS_MAX, run } from '../../support/user-project.ts';
import { LANGUAGES, offeredLinesOf, recordedLinesOf } from './languages/client-api.ts';
import { brokenLines } from './public-api.ts';

const RELEASES = ['level-8', 'level-9'];
const ADVICE = `These recorded lines are not true any more, so programs may break.
Keep the old name or signature beside the new one: see docs/reference/versions.md.`;
/** A program waits for its messages without a limit of its own. */
const PROGRAM_SECONDS_MAX = 120;

const here = (path: string): string => join(import.meta.dirname, path);
const ofAllReleases = (file: string): string[] => RELEASES.map((release) => here(`${release}/${file}`));

let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start();
});
afterAll(() => cluster.destroy());

function runProgram(...command: string[]): Promise<string> {
  const limited = ['--signal=KILL', `${PROGRAM_SECONDS_MAX}`, ...command];
  const variables = { SERIATIM_ENDPOINTS: cluster.endpoints.join(',') };
  return run(findProgram('timeout'), limited, cluster.directory, variables);
}

// A new machine first downloads and compiles the libraries of each client.
describe('each release', { concurrent: true, timeout: INSTALL_MILLISECONDS_MAX }, () => {
  let python: Promise<string> | undefined;

  it.for(RELEASES)('has a Go program that still runs: %s', async (release) => {
    const program = join(cluster.directory, `go-${release}`);
    await runWithGo(['go', 'build', '-o', program, here(`${release}/program.go`)]);
    expect(await runProgram(program)).toBe('done\n');
  });

  it.for(RELEASES)('has a Python program that still runs, without a warning: %s', async (release) => {
    python ??= installPythonClient(cluster.directory);
    expect(await runProgram(await python, '-W', 'error', here(`${release}/program.py`))).toBe('done\n');
  });

  it.for(RELEASES)('has a Java program that still runs: %s', async (release) => {
    await installJavaClient();
    const libraries = readFileSync(join(JAVA_CLIENT, 'target', 'driver.classpath'), 'utf8');
    const classes = mkdtempSync(join(cluster.directory, 'java-'));
    const classpath = ['-cp', [libraries, classes].join(delimiter)];
    const flags = [
      ...JVM_FLAGS.map((flag) => `-J${flag}`),
      '-Xlint:all,-deprecation',
      '-Werror',
      '-proc:none',
    ];
    const compile = [...flags, ...classpath, '-d', classes, here(`${release}/Program.java`)];
    await run(findProgram('javac'), compile, cluster.directory);
    expect(await runProgram(findProgram('java'), ...JVM_FLAGS, ...classpath, 'Program')).toBe('done\n');
  });

  it.for(LANGUAGES)('offered nothing that the client for %s lacks', async (language) => {
    const recorded = recordedLinesOf(language);
    expect(recorded).not.toEqual([]);
    expect(brokenLines(recorded, { lines: await offeredLinesOf(language), implied: [] }), ADVICE).toEqual([]);
  });
});

// Each linter fails the test with its exit code, except gofmt.
describe('the sources in this folder', { concurrent: true, timeout: INSTALL_MILLISECONDS_MAX }, () => {
  it('pass gofmt and go vet', async () => {
    for (const file of [...ofAllReleases('program.go'), here('languages/list-api.go')]) {
      expect(await runWithGo(['gofmt', '-l', file])).toBe('');
      await runWithGo(['go', 'vet', file]);
    }
  });

  it('pass ruff and mypy', async () => {
    const files = [...ofAllReleases('program.py'), here('languages/list_api.py')];
    const check = (...words: string[]): Promise<string> =>
      run(developmentPython(), ['-m', ...words], PYTHON_CLIENT);
    await check('ruff', 'check', '--config', 'pyproject.toml', ...files);
    await check('ruff', 'format', '--check', '--config', 'pyproject.toml', ...files);
    // In one run, mypy refuses two modules with the same name.
    for (const file of files) expect(await check('mypy', file)).toMatch(/^Success/);
  });

  it('pass Checkstyle', async () => {
    expect(readFileSync(join(JAVA_CLIENT, 'pom.xml'), 'utf8')).toContain(
      '/test/always/compatibility</directory>',
    );
    // A build empties the folder in which Checkstyle works.
    await installJavaClient();
    await checkJavaClient(['checkstyle:check']);
  });
});
