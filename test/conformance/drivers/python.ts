import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { installPythonClient, PYTHON_CLIENT } from '../../support/python-package.ts';
import { repository } from '../../support/source-files.ts';

export async function buildDriver(): Promise<readonly string[]> {
  const directory = join(repository, 'node_modules', '.cache', 'python-driver');
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  return [await installPythonClient(directory), join(PYTHON_CLIENT, 'driver.py')];
}
