import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { followPage } from '../../always/manual/follow-page.ts';
import { blocksOf, installJavaClient, JVM_FLAGS, OWN_REPOSITORY } from '../../support/java-library.ts';
import { findProgram, TOOLS_PATH } from '../../support/tools.ts';
import { INSTALL_MILLISECONDS_MAX, run } from '../../support/user-project.ts';

const slow = { timeout: INSTALL_MILLISECONDS_MAX };

beforeAll(installJavaClient, INSTALL_MILLISECONDS_MAX);

it(
  'the Java client works as its guide says, without the optional libraries, and from one jar',
  slow,
  async () => {
    const plugins = blocksOf('xml', 'docs/clients/java.md').filter((code) => code.startsWith('<plugin>'));
    const { project } = await followPage('docs/clients/java.md', {
      env: { PATH: TOOLS_PATH, MAVEN_OPTS: [...JVM_FLAGS, '-Djansi.noreset=true'].join(' ') },
      prepare: (folder) => {
        mkdirSync(join(folder, '.mvn'));
        writeFileSync(join(folder, '.mvn', 'maven.config'), `--batch-mode\n${OWN_REPOSITORY}\n`);
      },
      // To save a start of Maven, the run of the guide's test also builds the jar.
      edit: (page) => page.replace('</plugins>', `${plugins.join('')}$&`).replace('mvn test', 'mvn package'),
      // Fail before the test's timeout, so that the error shows the command's output.
      waitMilliseconds: INSTALL_MILLISECONDS_MAX / 2,
    });

    const fromJar = await run(
      findProgram('java'),
      [...JVM_FLAGS, '-cp', 'target/shop-1.jar', 'Checkout'],
      project,
    );
    const files = await run(findProgram('jar'), ['--list', '--file', 'target/shop-1.jar'], project);

    expect(fromJar).toBe('placed -> please pay\npaid -> thank you\npaid -> this order is not open\n');
    expect(files).not.toMatch(/^(com\/fasterxml|io\/opentelemetry|org\/junit)\//m);
  },
);
