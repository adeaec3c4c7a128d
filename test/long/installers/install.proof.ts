/** In an empty project, one command installs Seriatim. Then the quick start's first steps work. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../../../scripts/lib/node-process.mjs';
import { pnpmCommand } from '../../../scripts/lib/prepare.mjs';
import { freePortRange } from '../../support/free-ports.ts';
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

/** Starts a program. `printed` waits for a text, and `stop` presses Ctrl-C. */
function start([program = '', ...args]: readonly string[], cwd: string) {
  // Ctrl-C goes to all processes of a group.
  const child = spawn(program, args, { cwd, detached: true });
  const signal = (name: NodeJS.Signals): void => {
    if (child.exitCode === null && child.signalCode === null) process.kill(-Number(child.pid), name);
  };
  onTestFinished(() => signal('SIGKILL'));
  const closed = once(child, 'close');
  let [stdout, output] = ['', ''];
  child.stdout.on('data', (bytes) => (stdout += bytes));
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (output += bytes));
  return {
    printed: (text: string) => until(text, 60_000, () => child.exitCode !== null || output.includes(text)),
    async stop() {
      signal('SIGINT');
      await closed;
      return { stdout, output, code: child.exitCode };
    },
  };
}

/** Runs `seriatim dev` and the quick start's first program, with these words for the commands. */
async function expectFirstSteps(project: string, seriatim: string[], node: string[]): Promise<void> {
  const [lockFile = ''] = readdirSync(project).filter((name) => name.includes('lock'));
  expect(readFileSync(join(project, lockFile), 'utf8')).not.toMatch(/(?<!dist\/node_modules\/)@seriatim/);

  // The ports for nodes and for HTTP are 100 and 200 higher.
  const port = await freePortRange(201);
  const dev = start([...seriatim, 'dev', '--port', `${port}`], project);
  await dev.printed('Console');
  const [, code = ''] = /^```js\n(.*?)^```$/ms.exec(QUICK_START) ?? [];
  expect(code).toContain(':7101');
  writeFileSync(join(project, 'first.mjs'), code.replace(':7101', `:${port}`));
  const first = start([...node, 'first.mjs'], project);
  await first.printed('paid');
  expect(await first.stop()).toMatchObject({ stdout: 'order-17 1 created\norder-17 2 paid\n', code: 0 });

  const [program = '', ...args] = [...seriatim, 'topic', 'list', '--endpoints', `127.0.0.1:${port}`];
  expect(await run(program, args, project)).toContain('sales');
  expect(await (await fetch(`http://127.0.0.1:${port + 200}/`)).text()).toContain('<title>Seriatim');
  expect(await dev.stop()).toMatchObject({ output: expect.not.stringContaining('{'), code: 0 });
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
    await expectFirstSteps(project, [tool('seriatim', project)], [process.execPath]);
    // Only this command needs the libraries for certificates, which have peer dependencies.
    await run(tool('seriatim', project), ['certificates', 'create', '--node', '1=127.0.0.1'], project);
    expect(await run(tool('seriatim-node', project), ['--version'], project)).toContain('feature level');
  });
}

it(`installs the client alone, and then all other tarballs, with ${PNPM}`, SLOW, async () => {
  const pnpm = await manager(PNPM, 'pnpm');
  const project = packed.emptyProject({});
  await run(pnpm, ['add', packed.client], project);
  expect(await run(process.execPath, ['-p', "require('@seriatim/client').Cluster.name"], project)).toBe(
    'Cluster\n',
  );
  const tarballs = readdirSync(packed.directory).filter((name) => name.endsWith('.tgz'));
  await run(pnpm, ['add', ...tarballs.map((name) => join(packed.directory, name))], project);
});

it(`installs the tarball with ${YARN_4}, which uses Plug'n'Play`, SLOW, async () => {
  const yarn = await manager(YARN_4, 'yarn');
  const project = packed.emptyProject({});
  const settings = `globalFolder: ${join(packed.directory, 'yarn-4')}\nenableTelemetry: false\n`;
  writeFileSync(join(project, '.yarnrc.yml'), settings);
  await run(yarn, documented('yarn'), project);
  await expectFirstSteps(project, [yarn, 'seriatim'], [yarn, 'node']);
});
