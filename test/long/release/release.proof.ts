/**
 * Each file of a release installs outside the clone, and sends and handles a message.
 * kubernetes.proof.ts installs the chart, and install.proof.ts the git URL.
 */
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { commitOf } from '../../../scripts/lib/commit.mjs';
import { VERSION } from '../../../scripts/lib/version.mjs';
import { followPage } from '../../always/manual/follow-page.ts';
import { GO_PATH } from '../../conformance/drivers/go.ts';
import { expectFirstSteps } from '../../support/first-steps.ts';
import { JVM_FLAGS, OWN_REPOSITORY, REPOSITORY_DIRECTORY } from '../../support/java-library.ts';
import { command } from '../../support/operator.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { developmentPython, emptyEnvironment } from '../../support/python-package.ts';
import { repository } from '../../support/source-files.ts';
import { findProgram, TOOLS_PATH } from '../../support/tools.ts';
import { INSTALL_MILLISECONDS_MAX, run, tool, usePackedPackages } from '../../support/user-project.ts';

const SLOW = { timeout: INSTALL_MILLISECONDS_MAX };
const packed = usePackedPackages();
const release = join(packed.directory, 'release');

beforeAll(async () => {
  await run('npm', ['run', 'release', '--', release], repository, {
    PATH: [dirname(developmentPython()), TOOLS_PATH].join(delimiter),
    MAVEN_OPTS: [...JVM_FLAGS, OWN_REPOSITORY].join(' '),
  });
}, INSTALL_MILLISECONDS_MAX);

/** `tarballs` may have the patterns of a shell. */
async function install(tarballs: string): Promise<string> {
  const project = packed.emptyProject({});
  await run('bash', ['-c', `npm install ${tarballs} --no-audit --no-fund`], project);
  expect(await run(tool('seriatim', project), ['--version'], project)).toBe(`${VERSION}\n`);
  return project;
}

/** The commands with which the manual installs the files in this folder of a release. */
function documented(folder: string): string {
  const page = readFileSync(join(repository, 'docs/reference/versions.md'), 'utf8');
  const row = page.split('\n').find((line) => line.startsWith(`| \`${folder}/\``)) ?? '';
  const commands = [...(row.split('|')[3] ?? '').matchAll(/`(.*?)`/g)].map(([, words]) => words);
  expect(commands).not.toEqual([]);
  return commands.join(' && ');
}

/** Follows a client's guide until its first program has run, but installs with `installation`. */
async function followGuide(
  language: string,
  installation: string,
  variables: Record<string, string>,
): Promise<void> {
  await followPage(`docs/clients/${language}.md`, {
    env: { RELEASE: release, VERSION, ...variables },
    waitMilliseconds: INSTALL_MILLISECONDS_MAX / 2,
    edit(page) {
      const steps = page
        .slice(0, page.indexOf('## Handle failures'))
        .replace(/^<!-- tested in.*\n/m, '')
        .replace(/^\$ .*\$CLONE.*$/m, () => `$ ${installation}`);
      expect(steps).toContain('order-17 2 paid');
      expect(steps).not.toContain('$CLONE');
      return steps;
    },
  });
}

/** Gives Maven a repository that shares the downloads of other tests, but has no Seriatim. */
function mavenVariables(): Record<string, string> {
  const own = packed.emptyProject();
  for (const group of readdirSync(REPOSITORY_DIRECTORY).filter((name) => name !== 'seriatim'))
    symlinkSync(join(REPOSITORY_DIRECTORY, group), join(own, group));
  const options = [...JVM_FLAGS, '-Djansi.noreset=true', '-Djansi.mode=strip', `-Dmaven.repo.local=${own}`];
  return { PATH: TOOLS_PATH, MAVEN_OPTS: options.join(' ') };
}

describe('a release', SLOW, () => {
  it('has the version in each name, and a correct checksum for each file', async () => {
    const files = readdirSync(release, { recursive: true, encoding: 'utf8' }).filter((path) =>
      path.includes('/'),
    );
    expect(files.filter((path) => !path.includes(`-${VERSION}`))).toEqual([]);
    const checked = await run(findProgram('sha256sum'), ['--check', '--strict', 'SHA256SUMS'], release);
    expect(checked.trim().split('\n')).toEqual(files.sort().map((path) => `${path}: OK`));
  });

  it('has a chart of its version', async () => {
    const chart = await run(
      findProgram('helm'),
      ['show', 'chart', `helm/seriatim-chart-${VERSION}.tgz`],
      release,
    );
    expect(chart.split('\n')).toEqual(
      expect.arrayContaining([`version: ${VERSION}`, `appVersion: ${VERSION}`]),
    );
  });

  it('has a tarball that works alone, and whose node reports its version and commit', async () => {
    const project = await install(`${release}/npm/seriatim-${VERSION}.tgz`);
    await expectFirstSteps(project, [tool('seriatim', project)], [process.execPath]);

    const cluster = await ProcessCluster.start({ nodes: 1, program: tool('seriatim-node', project) });
    onTestFinished(() => cluster.destroy());
    const commit = commitOf(repository, process.env);
    const { nodes } = JSON.parse(await command(cluster, 'status --wait --json'));
    expect(nodes).toMatchObject([{ version: VERSION, commit }]);
    const metrics = await (await cluster.http(cluster.node(1), '/metrics')).text();
    expect(metrics).toContain(`seriatim_build_info{version="${VERSION}",commit="${commit}"} 1`);
  });

  it('has a tarball of the client that works beside the commands', async () => {
    const project = await install(`${release}/npm/*.tgz`);
    await expectFirstSteps(project, [tool('seriatim', project)], [process.execPath], '@seriatim/client');
  });

  it('has a wheel that runs the first program of its guide', async () => {
    const { bin } = await emptyEnvironment(packed.emptyProject());
    await followGuide('python', documented('python'), {
      PATH: [bin, TOOLS_PATH].join(delimiter),
      PYTHONUNBUFFERED: '1',
    });
  });

  it('has a jar that runs the first program of its guide', () =>
    followGuide('java', documented('java'), mavenVariables()));

  it('has a Go module that runs the first program of its guide', () =>
    followGuide('go', documented('go'), { PATH: GO_PATH }));
});

it('a build takes the commit of its own repository, and not that of a project around it', async () => {
  const outer = packed.emptyProject();
  const git = (words: string): Promise<string> => run('git', words.split(' '), outer);
  await git('init');
  await git('-c user.name=test -c user.email=test@example.com commit --no-gpg-sign --allow-empty -m First');
  mkdirSync(join(outer, 'copy'));
  const env = { ...process.env, SERIATIM_COMMIT: '' };
  expect(`${commitOf(outer, env)}\n`).toBe(await git('rev-parse HEAD'));
  expect(commitOf(join(outer, 'copy'), env)).toBe('');
});
