/** The command with which docs/clients/java.md installs the Java client. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { VERSION } from '../../../scripts/lib/version.mjs';
import { maven } from '../../support/java-library.ts';
import { repository } from '../../support/source-files.ts';
import { findProgram } from '../../support/tools.ts';
import { INSTALL_MILLISECONDS_MAX, run } from '../../support/user-project.ts';

const slow = { timeout: INSTALL_MILLISECONDS_MAX };

it('builds jars with the sources and the Javadoc', slow, async () => {
  const copy = mkdtempSync(join(tmpdir(), 'seriatim-java-'));
  onTestFinished(() => rmSync(copy, { recursive: true, force: true }));
  for (const path of ['clients/java/pom.xml', 'clients/java/src/main', 'proto'])
    cpSync(join(repository, path), join(copy, path), { recursive: true });
  const library = join(copy, 'clients/java');
  const guide = readFileSync(join(repository, 'docs/clients/java.md'), 'utf8');
  const words = /^\$ mvn (.* install .*)$/m.exec(guide)?.[1]?.split(' ') ?? [];

  // Other tests use the copy of `installJavaClient`, so this one must not replace it.
  await maven([...words.map((word) => word.replace('$CLONE', copy)), '-Dmaven.install.skip'], copy);
  const filesOf = (kind: string): Promise<string> =>
    run(findProgram('jar'), ['--list', '--file', `target/seriatim-client-${VERSION}-${kind}.jar`], library);

  expect(await filesOf('sources')).toContain('seriatim/client/Producer.java');
  expect(await filesOf('javadoc')).toContain('seriatim/client/admin/Admin.html');
});
