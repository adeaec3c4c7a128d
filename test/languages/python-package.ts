/** Installs the Python package as its users do, but from the wheels of `.ci/install-tools`. */
import { execFile } from 'node:child_process';
import { cpSync, existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { repository } from '../support/source-files.ts';
import { missingTool, TOOLS_DIRECTORY } from '../support/tools.ts';

export const PYTHON_CLIENT: string = join(repository, 'clients', 'python');

/** The Python that has the packages of requirements-dev.txt. */
export function developmentPython(): string {
  const python = join(TOOLS_DIRECTORY, 'python-client', 'bin', 'python');
  if (!existsSync(python)) throw missingTool('the tools of the Python client');
  return python;
}

/** Makes a virtual environment in `directory` that has only the package. Gives its Python. */
export async function installPythonClient(directory: string): Promise<string> {
  const run = (...args: string[]) => promisify(execFile)(developmentPython(), args);
  const [source, python] = [join(directory, 'source'), join(directory, 'venv', 'bin', 'python')];
  // pip builds inside the source folder, and several tests install at the same time.
  const filter = (path: string): boolean => !/^(?:\..*|build|.*\.egg-info)$/.test(basename(path));
  cpSync(PYTHON_CLIENT, source, { recursive: true, filter });
  await run('-m', 'venv', '--without-pip', join(directory, 'venv'));
  const wheels = join(TOOLS_DIRECTORY, 'python-client', 'wheels');
  await run('-m', 'pip', '--python', python, 'install', '--no-index', '--find-links', wheels, source);
  return python;
}
