/** The package in clients/python: its checks, its unit tests, its guide and its README. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import {
  complaints,
  developmentPython,
  emptyEnvironment,
  PYTHON_CLIENT,
} from '../../support/python-package.ts';
import { repository } from '../../support/source-files.ts';
import { run } from '../../support/user-project.ts';
import { followPage } from '../manual/follow-page.ts';

/** The README's blocks of one kind form one program: `py` for threads, `python` for asyncio. */
function readmeProgram(kind: string, endpoint: string): string {
  const blocks = readFileSync(join(PYTHON_CLIENT, 'README.md'), 'utf8').matchAll(/^```(\w*)\n(.*?)^```$/gms);
  const parts = [...blocks].filter(([, name]) => name === kind).map(([, , code]) => code);
  return parts.join('\n').replaceAll('127.0.0.1:7101', endpoint);
}

it.each(['-m ruff check', '-m ruff format --check', '-m mypy', '-m pytest -q', 'generate.py --check'])(
  'passes python %s',
  async (command) => {
    expect(await complaints(developmentPython(), ['-B', ...command.split(' ')])).toBe('');
  },
);

it('has the admin calls and error codes of proto/', async () => {
  const generator = join(repository, 'scripts', 'generate-clients.mjs');
  expect(await complaints(process.execPath, [generator, '--check', 'python'])).toBe('');
});

it('works as its guide and its README say, and their programs have the right types', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-python-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const { clone, bin } = await emptyEnvironment(directory);
  const env = {
    CLONE: clone,
    PATH: [bin, process.env['PATH']].join(delimiter),
    PYTHONUNBUFFERED: '1',
    PYTHONWARNINGS: 'error',
  };

  const { project, endpoint } = await followPage('docs/clients/python.md', { env });

  const outputOf = (name: string, kind: string): Promise<string> => {
    writeFileSync(join(project, name), readmeProgram(kind, endpoint));
    return run(join(bin, 'python'), [name], project, env);
  };
  expect(await outputOf('awaited.py', 'python')).toBe('user-4 welcome\n');
  expect(await outputOf('threads.py', 'py')).toBe("True 500 {'ann': 500}\ndelivered\n['shop-orders']\n");
  const programs = readdirSync(project).flatMap((name) => (name.endsWith('.py') ? join(project, name) : []));
  expect(await complaints(developmentPython(), ['-B', '-m', 'mypy', ...programs])).toBe('');
});
