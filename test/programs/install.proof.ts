/** In an empty project, one command installs Seriatim. Then the quick start's first steps work. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../../scripts/lib/node-process.mjs';
import { pnpmCommand } from '../../scripts/lib/prepare.mjs';
import { freePortRange } from '../support/free-ports.ts';
import { repository } from '../support/source-files.ts';
import { INSTALL_MILLISECONDS_MAX, run, tool, usePackedPackages } from '../support/user-project.ts';

const packed = usePackedPackages();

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
  const page = readFileSync(join(repository, 'docs/start/quick-start.md'), 'utf8');
  const [, code = ''] = /^```js\n(.*?)^```$/ms.exec(page) ?? [];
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

const INSTALLS: Record<string, () => Promise<readonly [string, readonly string[]]>> = {
  'a git URL with npm': async () => ['npm', ['install', await gitUrl()]],
  'the tarball with npm': async () => ['npm', ['install', packed.whole]],
  'the tarball with pnpm': async () => pnpmCommand(['add', packed.whole]),
  // Yarn would take an earlier tarball of the same name from its cache.
  'the tarball with Yarn 1': async () => [
    'npx',
    ['--yes', 'yarn@1.22.22', 'add', packed.whole, '--cache-folder', join(packed.directory, 'yarn-1')],
  ],
};
const SLOW = { timeout: INSTALL_MILLISECONDS_MAX };

it.each(Object.entries(INSTALLS))('installs %s', SLOW, async (_, command) => {
  const project = packed.emptyProject({});
  await run(...(await command()), project);
  await expectFirstSteps(project, [tool('seriatim', project)], [process.execPath]);
  // Only this command needs the libraries for certificates, which have peer dependencies.
  await run(tool('seriatim', project), ['certificates', 'create', '--node', '1=127.0.0.1'], project);
  expect(await run(tool('seriatim-node', project), ['--version'], project)).toContain('feature level');
});

it("installs the tarball with Yarn 4, which uses Plug'n'Play", SLOW, async () => {
  const home = packed.emptyProject();
  await run('npm', ['install', '@yarnpkg/cli-dist@4.19.0'], home);
  const yarn = tool('yarn', home);
  const project = packed.emptyProject({});
  writeFileSync(join(project, '.yarnrc.yml'), `globalFolder: ${home}\nenableTelemetry: false\n`);
  await run(yarn, ['add', packed.whole], project);
  await expectFirstSteps(project, [yarn, 'seriatim'], [yarn, 'node']);
});
