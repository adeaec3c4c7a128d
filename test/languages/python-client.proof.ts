/** The package in clients/python: its checks, its unit tests, and the programs of its README. */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../support/process-cluster.ts';
import { developmentPython, installPythonClient, PYTHON_CLIENT } from './python-package.ts';

/** Gives the output of a command that fails, and nothing if it succeeds. */
const complaints = (args: readonly string[]): Promise<string> =>
  promisify(execFile)(developmentPython(), ['-B', ...args], { cwd: PYTHON_CLIENT }).then(
    () => '',
    (error: Error & { stdout: string }) => `${error.message}\n${error.stdout}`,
  );

it.each(['-m ruff check', '-m ruff format --check', '-m mypy', '-m pytest -q', 'generate.py --check'])(
  'passes python %s',
  async (command) => {
    expect(await complaints(command.split(' '))).toBe('');
  },
);

it('installs into an empty project, and runs the programs of its README', async () => {
  const cluster = await ProcessCluster.start();
  onTestFinished(() => cluster.destroy());
  const python = await installPythonClient(cluster.directory);
  const env = { ...process.env, SERIATIM_ENDPOINTS: cluster.endpoints.join(',') };
  const readme = readFileSync(join(PYTHON_CLIENT, 'README.md'), 'utf8');
  const outputs: string[] = [];
  for (const [, program = ''] of readme.matchAll(/^```python\n(.*?)^```$/gms)) {
    writeFileSync(join(cluster.directory, 'main.py'), program);
    const options = { cwd: cluster.directory, env, timeout: 60_000, killSignal: 'SIGKILL' } as const;
    outputs.push((await promisify(execFile)(python, ['main.py'], options)).stdout);
  }
  expect(outputs).toEqual(['order-17 1 created\norder-17 2 paid\norder-17 3 shipped\n', 'user-4 welcome\n']);
});
