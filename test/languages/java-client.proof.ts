/** The library in clients/java: its checks, and the program of its README. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../support/process-cluster.ts';
import { findProgram } from '../support/tools.ts';
import { INSTALL_MILLISECONDS_MAX, run } from '../support/user-project.ts';
import { installJavaClient, JAVA_CLIENT, JVM_FLAGS, maven } from './java-library.ts';

const readme = readFileSync(join(JAVA_CLIENT, 'README.md'), 'utf8');
const blocks = [...readme.matchAll(/^```(\w*)\n(.*?)^```$/gms)];
const block = (language: string, index: number): string =>
  blocks.filter(([, name]) => name === language).at(index)?.[2] ?? '';

beforeAll(installJavaClient, INSTALL_MILLISECONDS_MAX);

it('passes Checkstyle and its unit tests', { timeout: INSTALL_MILLISECONDS_MAX }, async () => {
  await maven(['-Plint', 'checkstyle:check', 'surefire:test', '-DfailIfNoTests'], JAVA_CLIENT);
});

it("runs the README's program in an empty project, and from one jar", {
  timeout: INSTALL_MILLISECONDS_MAX,
}, async () => {
  const project = mkdtempSync(join(tmpdir(), 'seriatim-java-'));
  onTestFinished(() => rmSync(project, { recursive: true, force: true }));
  const sources = join(project, 'src', 'main', 'java');
  mkdirSync(sources, { recursive: true });
  writeFileSync(join(sources, 'Main.java'), block('java', 0));
  writeFileSync(
    join(project, 'pom.xml'),
    block('xml', 0).replace('</project>', `${block('xml', 1)}</project>`),
  );
  const cluster = await ProcessCluster.start();
  onTestFinished(() => cluster.destroy());

  const variables = { SERIATIM_ENDPOINTS: cluster.endpoints.join(',') };

  const fromMaven = await maven(['package', 'exec:java', '-Dexec.mainClass=Main'], project, variables);
  const jar = [...JVM_FLAGS, '-cp', 'target/shop-1.jar', 'Main'];
  const fromJar = await run(findProgram('java'), jar, project, variables);

  expect(fromMaven).toContain(block('', -1));
  expect(fromJar).toBe(block('', -1));
});
