/** What a new user of the Java client does: the default build, and the README's first project. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../support/process-cluster.ts';
import { repository } from '../support/source-files.ts';
import { findProgram } from '../support/tools.ts';
import { INSTALL_MILLISECONDS_MAX, run } from '../support/user-project.ts';
import { installJavaClient, JVM_FLAGS, maven } from './java-library.ts';
import { blocksOf, FIRST_OUTPUT, FIRST_PROGRAM } from './java-readme.ts';

const slow = { timeout: INSTALL_MILLISECONDS_MAX };

function emptyFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'seriatim-java-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

it('builds jars with the sources and the Javadoc', slow, async () => {
  const copy = emptyFolder();
  for (const path of ['clients/java/pom.xml', 'clients/java/src/main', 'proto'])
    cpSync(join(repository, path), join(copy, path), { recursive: true });
  const library = join(copy, 'clients/java');

  await maven(['package'], library);
  const filesOf = (kind: string): Promise<string> =>
    run(findProgram('jar'), ['--list', '--file', `target/seriatim-client-0.1.0-${kind}.jar`], library);

  expect(await filesOf('sources')).toContain('seriatim/client/Producer.java');
  expect(await filesOf('javadoc')).toContain('seriatim/client/admin/Admin.html');
});

it("runs the README's program without the optional libraries, and from one jar", slow, async () => {
  await installJavaClient();
  const project = emptyFolder();
  const sources = join(project, 'src', 'main', 'java');
  mkdirSync(sources, { recursive: true });
  writeFileSync(join(sources, 'Main.java'), FIRST_PROGRAM);
  const [pom = '', oneJar] = blocksOf('xml');
  writeFileSync(join(project, 'pom.xml'), pom.replace('</project>', `${oneJar}</project>`));
  const cluster = await ProcessCluster.start();
  onTestFinished(() => cluster.destroy());
  const variables = { SERIATIM_ENDPOINTS: cluster.endpoints.join(',') };

  const fromMaven = await maven(['package', 'exec:java', '-Dexec.mainClass=Main'], project, variables);
  const jar = [...JVM_FLAGS, '-cp', 'target/shop-1.jar', 'Main'];
  const fromJar = await run(findProgram('java'), jar, project, variables);
  const files = await run(findProgram('jar'), ['--list', '--file', 'target/shop-1.jar'], project);

  expect(fromMaven).toContain(FIRST_OUTPUT);
  expect(fromJar).toBe(FIRST_OUTPUT);
  expect(files).not.toMatch(/^(com\/fasterxml|io\/opentelemetry|org\/junit)\//m);
});
