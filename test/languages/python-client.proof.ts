/** The package in clients/python: its checks, its unit tests, and the programs of its README. */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../support/process-cluster.ts';
import { repository } from '../support/source-files.ts';
import { complaints, developmentPython, installPythonClient, readmePrograms } from './python-package.ts';

const ORDERS = 'order-17 1 created\norder-17 2 paid\norder-17 3 shipped\n';
/** What the snippets of the guides take for granted. */
const GUIDE_HEAD = `from datetime import timedelta
from seriatim import CancelTimer, Client, Step, Timer
client, group = Client("127.0.0.1:7101"), "order-17"
mails = client.topic("mails", str)
`;

function guideSnippet(page: string): string {
  const text = readFileSync(join(repository, 'docs', 'guides', `${page}-in-other-languages.md`), 'utf8');
  const [, code] = /^```py\n(.*?)^```$/ms.exec(text) ?? [];
  if (code === undefined) throw new Error(`The guide to ${page} has no Python.`);
  return code;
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

it('installs into an empty project, and runs the programs of its README', async () => {
  const cluster = await ProcessCluster.start();
  onTestFinished(() => cluster.destroy());
  const python = await installPythonClient(cluster.directory);
  const env = { ...process.env, SERIATIM_ENDPOINTS: cluster.endpoints.join(',') };
  const options = { cwd: cluster.directory, env, timeout: 60_000, killSignal: 'SIGKILL' } as const;
  const { first, awaited, fragments, test } = readmePrograms();
  const guides = GUIDE_HEAD + guideSnippet('steps') + guideSnippet('timers');
  const files = {
    'guides.py': guides,
    'awaited.py': awaited,
    'whole.py': first + fragments,
    'test_readme.py': test,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cluster.directory, name), text);

  const run = async (name: string) =>
    (await promisify(execFile)(python, ['-W', 'error', name], options)).stdout;
  expect(await run('awaited.py')).toBe('user-4 welcome\n');
  expect(await run('whole.py')).toBe(`${ORDERS}True 500 {'ann': 500}\ndelivered\n['orders']\n`);
  const paths = Object.keys(files).map((name) => join(cluster.directory, name));
  expect(await complaints(developmentPython(), ['-B', '-m', 'mypy', ...paths])).toBe('');
});
