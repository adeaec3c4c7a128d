/** The checkout of the Java client, as a project outside the clone. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { installJavaClient, JVM_FLAGS, maven, TEST_BROKER_VARIABLES } from '../../support/java-library.ts';
import { repository, sourceFiles } from '../../support/source-files.ts';
import { INSTALL_MILLISECONDS_MAX } from '../../support/user-project.ts';

const EXAMPLE = 'clients/java/examples/checkout';

it('passes its five tests', { timeout: INSTALL_MILLISECONDS_MAX }, async () => {
  await installJavaClient();
  const project = mkdtempSync(join(tmpdir(), 'seriatim-java-'));
  onTestFinished(() => rmSync(project, { recursive: true, force: true }));
  for (const path of ['pom.xml', 'src'])
    cpSync(join(repository, EXAMPLE, path), join(project, path), { recursive: true });

  await maven(['test', `-DargLine=${JVM_FLAGS.join(' ')}`], project, TEST_BROKER_VARIABLES);

  const report = readFileSync(join(project, 'target/surefire-reports/shop.ShopTest.txt'), 'utf8');
  expect(report).toContain('Tests run: 5, Failures: 0, Errors: 0, Skipped: 0');
});

it('names no type of protobuf or gRPC', () => {
  const sources = sourceFiles(`${EXAMPLE}/src`, ['.java']);
  expect(sources).not.toEqual([]);
  expect(sources.filter(({ text }) => /seriatim\.proto|com\.google|io\.grpc/.test(text))).toEqual([]);
});

it('has the page of the checkout in Go', () => {
  const read = (path: string): string => readFileSync(join(repository, path), 'utf8');
  expect(read(`${EXAMPLE}/src/main/resources/page.html`)).toBe(
    read('clients/go/examples/checkout/page.html'),
  );
});
