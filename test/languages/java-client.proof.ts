/** The library in clients/java: its checks, and the code of its README. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { repository } from '../support/source-files.ts';
import { findProgram } from '../support/tools.ts';
import { INSTALL_MILLISECONDS_MAX, run } from '../support/user-project.ts';
import { installJavaClient, JAVA_CLIENT, JVM_FLAGS, maven, TEST_BROKER_VARIABLES } from './java-library.ts';
import { blocksOf, FIRST_PROGRAM } from './java-readme.ts';

const GUIDES = ['steps', 'timers'].map((name) => `docs/guides/${name}-in-other-languages.md`);
const PACKAGES = [
  ...['nio.file', 'time', 'util', 'util.concurrent', 'util.stream'].map((name) => `java.${name}`),
  ...['', '.admin', '.opentelemetry', '.serde', '.testing'].map((name) => `seriatim.client${name}`),
  ...['io.opentelemetry.api', 'org.junit.jupiter.api', 'org.junit.jupiter.api.extension'],
  'static org.junit.jupiter.api.Assertions',
];
const slow = { timeout: INSTALL_MILLISECONDS_MAX };

/** Puts each snippet into a method, and runs the README's test. */
function snippetsClass(snippets: readonly string[]): string {
  const isTest = (code: string): boolean => code.startsWith('@ExtendWith');
  const members = snippets.map((code, at) =>
    isTest(code) ? code : `void snippet${at}() throws Exception {\n${code}}`,
  );
  return `${PACKAGES.map((name) => `import ${name}.*;`).join('\n')}
class Snippets {
  interface Bank { boolean isOpen(); void charge(String group, String order); }
  final SeriatimClient client = null;
  Admin admin; Bank bank; Producer producer; SendRequest request; Task task; Topic<String> orders;
  Worker worker;
  ${members.join('\n')}
  public static void main(String[] arguments) {
    try (var broker = TestBroker.start()) {
      new Snippets().new ReminderTest().remindsAfterADay(broker, broker.client());
    }
    System.out.print("passed");
  }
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
  await maven(['-Plint', '-Dquick', ...goals, '-DfailIfNoTests'], JAVA_CLIENT);
});

it("compiles the snippets of the docs without a warning, and passes the README's test", slow, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'seriatim-java-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const snippets = [...blocksOf('java').slice(1), ...GUIDES.flatMap((path) => blocksOf('java', path))];
  writeFileSync(join(folder, 'Main.java'), FIRST_PROGRAM);
  writeFileSync(join(folder, 'Snippets.java'), snippetsClass(snippets));
  const libraries = readFileSync(join(JAVA_CLIENT, 'target', 'driver.classpath'), 'utf8');
  const classpath = ['-cp', [libraries, folder].join(delimiter)];
  const flags = [...JVM_FLAGS.map((flag) => `-J${flag}`), '-Xlint:all', '-Werror', '-proc:none'];

  await run(findProgram('javac'), [...flags, ...classpath, 'Main.java', 'Snippets.java'], folder);
  const command = [...JVM_FLAGS, ...classpath, 'Snippets'];

  expect(await run(findProgram('java'), command, folder, TEST_BROKER_VARIABLES)).toBe('passed');
});
