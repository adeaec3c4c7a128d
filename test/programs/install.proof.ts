/** In an empty project, one command installs Seriatim. Then the README's first steps work. */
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
function start(program: string, args: readonly string[], cwd: string) {
  const child = spawn(program, args, { cwd });
  onTestFinished(() => void child.kill('SIGKILL'));
  const closed = once(child, 'close');
  let [stdout, output] = ['', ''];
  child.stdout.on('data', (bytes) => (stdout += bytes));
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (output += bytes));
  return {
    printed: (text: string) => until(text, 60_000, () => child.exitCode !== null || output.includes(text)),
    async stop() {
      child.kill('SIGINT');
      await closed;
      return { stdout, output, code: child.exitCode };
    },
  };
}

const INSTALLS: Record<string, () => Promise<readonly [string, readonly string[]]>> = {
  'a git URL with npm': async () => ['npm', ['install', await gitUrl()]],
  'the tarball with npm': async () => ['npm', ['install', packed.whole]],
  'the tarball with pnpm': async () => pnpmCommand(['add', packed.whole]),
  // Yarn would take an earlier tarball of the same name from its cache.
  'the tarball with Yarn': async () => [
    'npx',
    ['--yes', 'yarn@1.22.22', 'add', packed.whole, '--cache-folder', join(packed.directory, 'yarn')],
  ],
};

it.each(Object.entries(INSTALLS))(
  'installs %s',
  { timeout: INSTALL_MILLISECONDS_MAX },
  async (_, command) => {
    const project = packed.emptyProject({});
    await run(...(await command()), project);
    const lockFiles = readdirSync(project).filter((name) => name.includes('lock'));
    expect(lockFiles).toHaveLength(1);
    expect(readFileSync(join(project, ...lockFiles), 'utf8')).not.toMatch(
      /(?<!dist\/node_modules\/)@seriatim/,
    );

    // The ports for nodes and for HTTP are 100 and 200 higher.
    const port = await freePortRange(201);
    const node = start(tool('seriatim', project), ['dev', '--port', `${port}`], project);
    await node.printed('Console');
    const [, code = ''] =
      /^```js\n(.*?)^```$/ms.exec(readFileSync(join(repository, 'README.md'), 'utf8')) ?? [];
    expect(code).toContain(':7101');
    writeFileSync(join(project, 'first.mjs'), code.replace(':7101', `:${port}`));
    const first = start(process.execPath, ['first.mjs'], project);
    await first.printed('paid');
    expect(await first.stop()).toMatchObject({ stdout: 'order-17 1 created\norder-17 2 paid\n', code: 0 });
    expect(await (await fetch(`http://127.0.0.1:${port + 200}/`)).text()).toContain('<title>Seriatim');
    expect(await node.stop()).toMatchObject({ output: expect.not.stringContaining('{'), code: 0 });
    expect(await run(tool('seriatim-node', project), ['--version'], project)).toContain('feature level');
  },
);
