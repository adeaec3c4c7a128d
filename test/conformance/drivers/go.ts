import { execFile } from 'node:child_process';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { repository } from '../../support/source-files.ts';
import { TOOLS_PATH } from '../../support/tools.ts';

export const GO_MODULE: string = join(repository, 'clients', 'go');

/** Debian's Go is too old, so the official one comes first. */
export const GO_PATH: string = ['/usr/local/go/bin', TOOLS_PATH].join(delimiter);

/** Runs a command and gives its output. */
export async function runWithGo(
  [program = '', ...args]: readonly string[],
  cwd: string = GO_MODULE,
  variables: NodeJS.ProcessEnv = {},
): Promise<string> {
  const env = { ...process.env, PATH: GO_PATH, ...variables };
  const { stdout } = await promisify(execFile)(program, args, { cwd, env }).catch(
    (error: Error & { stdout?: string }) => {
      throw new Error(`${error.message}\n${error.stdout}`);
    },
  );
  return stdout;
}

export async function buildDriver(): Promise<readonly string[]> {
  const driver = join(GO_MODULE, 'bin', 'driver');
  await runWithGo(['go', 'build', '-o', driver, './internal/driver']);
  return [driver];
}
