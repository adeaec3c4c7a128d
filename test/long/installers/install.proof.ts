/** In an empty project, one command installs Seriatim. Then the quick start's first steps work. */
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { pnpmCommand } from '../../../scripts/lib/prepare.mjs';
import { expectFirstSteps } from '../../support/first-steps.ts';
import { repository } from '../../support/source-files.ts';
import { INSTALL_MILLISECONDS_MAX, run, tool, usePackedPackages } from '../../support/user-project.ts';

const packed = usePackedPackages();
const read = (path: string): string => readFileSync(join(repository, path), 'utf8');
const QUICK_START = read('docs/start/quick-start.md');

/** A repository whose one commit has the files of this clone as they are, and nothing built. */
async function gitUrl(): Promise<string> {
  const copy = packed.emptyProject();
  const listed = await run(
    'git',
    ['ls-files', '-z', '--cached', '--others', '--exclude-standard'],
    repository,
  );
  for (const path of listed.split('\0').filter((path) => path !== '' && existsSync(join(repository, path))))
    cpSync(join(repository, path), join(copy, path));
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];
  for (const args of [['init'], ['add', '.'], [...author, 'commit', '-qm', 'Copy']])
    await run('git', args, copy);
  return `git+${pathToFileURL(copy)}`;
}

function expectNoPartInLockFile(project: string): void {
  const [lockFile = ''] = readdirSync(project).filter((name) => name.includes('lock'));
  expect(readFileSync(join(project, lockFile), 'utf8')).not.toMatch(/(?<!dist\/node_modules\/)@seriatim/);
}

/** The newest releases, by the packages that have them. */
const NPM = 'npm@12.2.3';
const PNPM = 'pnpm@12.31.0';
const YARN_1 = 'yarn@1.22.22';
const YARN_4 = '@yarnpkg/cli-dist@4.19.0';
const SLOW = { timeout: INSTALL_MILLISECONDS_MAX };

/** The arguments that a page gives to a package manager, with the tarball of this test. */
function documented(program: string, page = QUICK_START): string[] {
  const [, words = ''] = new RegExp(`^${program} ((?:add|install) \\S*/CLONE.*)$`, 'm').exec(page) ?? [];
  expect(words).not.toBe('');
  return words.split(' ').map((word) => word.replace('/CLONE/packed', packed.directory));
}

const homes = new Map<string, string>();

/** Installs a package manager once, and gives the path of its command. */
async function manager(release: string, command: string): Promise<string> {
  const home = homes.get(release) ?? packed.emptyProject();
  if (!homes.has(release)) await run('npm', ['install', release, '--no-audit', '--no-fund'], home);
  homes.set(release, home);
  return tool(command, home);
}

const INSTALLS: Record<string, () => Promise<readonly [string, readonly string[]]>> = {
  'a git URL with the npm of this machine': async () => {
    const url = await gitUrl();
    const words = documented('npm', read('docs/reference/versions.md'));
    return ['npm', words.map((word) => word.replace('git+file:///CLONE', url))];
  },
  [`the tarball with ${NPM}`]: async () => [await manager(NPM, 'npm'), documented('npm')],
  'the tarball with the pnpm of the clone': async () => pnpmCommand(documented('pnpm')),
  [`the tarball with ${PNPM}`]: async () => [await manager(PNPM, 'pnpm'), documented('pnpm')],
  // Yarn would take an earlier tarball of the same name from its cache.
  [`the tarball with ${YARN_1}`]: async () => [
    await manager(YARN_1, 'yarn'),
    [...documented('yarn'), '--cache-folder', join(packed.directory, 'yarn-1')],
  ],
};

for (const [name, command] of Object.entries(INSTALLS)) {
  it(`installs ${name}`, SLOW, async () => {
    const project = packed.emptyProject({});
    await run(...(await command()), project);
    expectNoPartInLockFile(project);
    await expectFirstSteps(project, [tool('seriatim', project)], [process.execPath]);
    // Only this command needs the libraries for certificates, which have peer dependencies.
    await run(tool('seriatim', project), ['certificates', 'create', '--node', '1=127.0.0.1'], project);
    expect(await run(tool('seriatim-node', project), ['--version'], project)).toContain('feature level');
  });
}

it(`installs the client alone, and then the whole package, with ${PNPM}`, SLOW, async () => {
  const pnpm = await manager(PNPM, 'pnpm');
  const project = packed.emptyProject({});
  await run(pnpm, ['add', packed.client], project);
  expect(await run(process.execPath, ['-p', "require('@seriatim/client').Cluster.name"], project)).toBe(
    'Cluster\n',
  );
  await run(pnpm, ['add', packed.whole], project);
});

it(`installs the tarball with ${YARN_4}, which uses Plug'n'Play`, SLOW, async () => {
  const yarn = await manager(YARN_4, 'yarn');
  const project = packed.emptyProject({});
  const settings = `globalFolder: ${join(packed.directory, 'yarn-4')}\nenableTelemetry: false\n`;
  writeFileSync(join(project, '.yarnrc.yml'), settings);
  await run(yarn, documented('yarn'), project);
  expectNoPartInLockFile(project);
  await expectFirstSteps(project, [yarn, 'seriatim'], [yarn, 'node']);
});
