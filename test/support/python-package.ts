/** Installs the Python package as its users do, but from the wheels of `.ci/install-tools`. */
import { execFile } from 'node:child_process';
import { cpSync, existsSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { repository } from './source-files.ts';
import { missingTool, TOOLS_DIRECTORY } from './tools.ts';

export const PYTHON_CLIENT: string = join(repository, 'clients', 'python');

/** The Python that has the packages of requirements-dev.txt. */
export function developmentPython(): string {
  const python = join(TOOLS_DIRECTORY, 'python-client', 'bin', 'python');
  if (!existsSync(python)) throw missingTool('the tools of the Python client');
  return python;
}

/** Makes a virtual environment in `directory`, and a clone there that has the package's sources. */
export async function emptyEnvironment(directory: string) {
  const [clone, bin] = [join(directory, 'clone'), join(directory, 'venv', 'bin')];
  // pip builds inside the source folder, and several tests install at the same time.
  const filter = (path: string): boolean => !/^(?:\..*|build|.*\.egg-info)$/.test(basename(path));
  cpSync(PYTHON_CLIENT, join(clone, 'clients', 'python'), { recursive: true, filter });
  symlinkSync(join(repository, 'packages'), join(clone, 'packages'));
  await promisify(execFile)(developmentPython(), ['-m', 'venv', '--without-pip', dirname(bin)]);
  const wheels = join(TOOLS_DIRECTORY, 'python-client', 'wheels');
  const pip = `#!/bin/sh
export PIP_NO_INDEX=1 PIP_FIND_LINKS="${wheels}" PYTHONWARNINGS=
exec "${developmentPython()}" -m pip --python "${bin}/python" "$@"
`;
  writeFileSync(join(bin, 'pip'), pip, { mode: 0o755 });
  return { clone, bin };
}

/** Makes a virtual environment in `directory` with the package and `others`. Gives its Python. */
export async function installPythonClient(directory: string, ...others: string[]): Promise<string> {
  const { clone, bin } = await emptyEnvironment(directory);
  await promisify(execFile)(join(bin, 'pip'), ['install', join(clone, 'clients', 'python'), ...others]);
  return join(bin, 'python');
}

/** Runs a command in the client's folder. Gives its output if it fails, and nothing otherwise. */
export const complaints = (program: string, args: readonly string[]): Promise<string> =>
  promisify(execFile)(program, args, { cwd: PYTHON_CLIENT }).then(
    () => '',
    (error: Error & { stdout: string }) => `${error.message}\n${error.stdout}`,
  );
