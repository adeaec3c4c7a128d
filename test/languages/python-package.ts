/** Installs the Python package as its users do, but from the wheels of `.ci/install-tools`. */
import { execFile } from 'node:child_process';
import { cpSync, existsSync, readFileSync } from 'node:fs';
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

/** Makes a virtual environment in `directory` with the package and `others`. Gives its Python. */
export async function installPythonClient(directory: string, ...others: string[]): Promise<string> {
  const run = (...args: string[]) => promisify(execFile)(developmentPython(), args);
  const [source, python] = [join(directory, 'source'), join(directory, 'venv', 'bin', 'python')];
  // pip builds inside the source folder, and several tests install at the same time.
  const filter = (path: string): boolean => !/^(?:\..*|build|.*\.egg-info)$/.test(basename(path));
  cpSync(PYTHON_CLIENT, source, { recursive: true, filter });
  await run('-m', 'venv', '--without-pip', join(directory, 'venv'));
  const wheels = join(TOOLS_DIRECTORY, 'python-client', 'wheels');
  await run(
    '-m',
    'pip',
    '--python',
    python,
    'install',
    '--no-index',
    '--find-links',
    wheels,
    source,
    ...others,
  );
  return python;
}

/** Runs a command in the client's folder. Gives its output if it fails, and nothing otherwise. */
export const complaints = (program: string, args: readonly string[]): Promise<string> =>
  promisify(execFile)(program, args, { cwd: PYTHON_CLIENT }).then(
    () => '',
    (error: Error & { stdout: string }) => `${error.message}\n${error.stdout}`,
  );

/** All code of the README. The fragments are indented to continue the first program's `with`. */
export function readmePrograms(): Record<'first' | 'awaited' | 'fragments' | 'test', string> {
  const readme = readFileSync(join(PYTHON_CLIENT, 'README.md'), 'utf8');
  const blocks = (pattern: RegExp): string[] => [...readme.matchAll(pattern)].map(([, code = '']) => code);
  const [first, awaited, test, ...more] = blocks(/^```python\n(.*?)^```$/gms);
  if (!first || !awaited || !test || more.length > 0) throw new Error('The README must have three programs.');
  const fragments = blocks(/^```py\n(.*?)^```$/gms).join('\n');
  return { first, awaited, fragments: fragments.replaceAll(/^(?=.)/gm, '    '), test };
}
