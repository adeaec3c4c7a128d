/** The library in clients/java: its checks, and its code in the manual. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import {
  blocksOf,
  checkJavaClient,
  installJavaClient,
  JAVA_CLIENT,
  JVM_FLAGS,
} from '../../support/java-library.ts';
import { repository } from '../../support/source-files.ts';
import { findProgram } from '../../support/tools.ts';
import { INSTALL_MILLISECONDS_MAX, run } from '../../support/user-project.ts';

const PACKAGES = ['java.time', 'seriatim.client', 'seriatim.client.admin', 'seriatim.client.serde'];
const slow = { timeout: INSTALL_MILLISECONDS_MAX };

/** Puts each snippet into a method. */
function snippetsClass(snippets: readonly string[]): string {
  return `${PACKAGES.map((name) => `import ${name}.*;`).join('\n')}
class Snippets {
  final SeriatimClient client = null;
  Producer producer; Worker worker;
  ${snippets.map((code, at) => `void snippet${at}() throws Exception {\n${code}}`).join('\n')}
}`;
}

beforeAll(installJavaClient, INSTALL_MILLISECONDS_MAX);

it('has the admin calls and error codes of proto/', slow, async () => {
  expect(await run(process.execPath, ['scripts/generate-clients.mjs', '--check', 'java'], repository)).toBe(
    '',
  );
});

it('passes google-java-format, Checkstyle and its unit tests', slow, async () => {
  const goals = ['spotless:check', 'checkstyle:check', 'surefire:test'];
  await checkJavaClient(['-Dquick', ...goals, '-DfailIfNoTests']);
});

it('compiles its code in the manual without a warning', slow, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'seriatim-java-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const isFile = (code: string): boolean => code.startsWith('// src/');
  const ofLanguages = blocksOf('java', 'docs/reference/languages.md');
  const ofGuide = blocksOf('java', 'docs/clients/java.md');
  const snippets = [...ofLanguages, ...ofGuide.filter((code) => !isFile(code))];
  const files = [snippetsClass(snippets), ...ofGuide.filter(isFile)].map((code) => {
    const name = `${/class (\w+)/.exec(code)?.[1]}.java`;
    writeFileSync(join(folder, name), code);
    return name;
  });
  const libraries = readFileSync(join(JAVA_CLIENT, 'target', 'driver.classpath'), 'utf8');
  const flags = [...JVM_FLAGS.map((flag) => `-J${flag}`), '-Xlint:all', '-Werror', '-proc:none'];

  expect(ofLanguages).not.toEqual([]);
  expect(await run(findProgram('javac'), [...flags, '-cp', libraries, ...files], folder)).toBe('');
});
