/** Projects of users: empty folders outside the clone, into which tests install the packages. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll } from 'vitest';
import { repository } from './source-files.ts';

export const INSTALL_MILLISECONDS_MAX = 600_000;

/** A command of a project, or of the clone. */
export const tool = (name: string, project = repository): string =>
  join(project, 'node_modules', '.bin', name);

/** Runs a program as from a user's shell, and gives what it printed. Rejects if it fails. */
export async function run(program: string, args: readonly string[], cwd: string, variables = {}) {
  // `npm test` passes the settings of the clone on in these variables.
  const inherited = Object.entries(process.env).filter(([name]) => !/^npm_|^INIT_CWD$/.test(name));
  const env = { ...Object.fromEntries(inherited), npm_config_prefer_offline: 'true', ...variables };
  try {
    return (await promisify(execFile)(program, args, { cwd, env, timeout: INSTALL_MILLISECONDS_MAX })).stdout;
  } catch (error) {
    // The checkers say on stdout what is wrong.
    throw new Error(`${String(error)}\n${(error as { stdout?: string }).stdout}`);
  }
}

/** Packs the packages before the tests of a file, and removes all projects after them. */
export function usePackedPackages() {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-packed-'));
  const packed = {
    directory,
    /** The two tarballs that `npm run pack` names. */
    whole: '',
    client: '',
    emptyProject(manifest: object = { type: 'module' }): string {
      const project = mkdtempSync(join(directory, 'project-'));
      writeFileSync(
        join(project, 'package.json'),
        JSON.stringify({ name: 'user', private: true, ...manifest }),
      );
      return project;
    },
  };
  beforeAll(async () => {
    const output = await run(process.execPath, [join('scripts', 'pack.mjs'), directory], repository);
    [packed.whole = '', packed.client = ''] = output.match(/(?<=npm install ).*/g) ?? [];
  }, INSTALL_MILLISECONDS_MAX);
  afterAll(() => rmSync(directory, { recursive: true, force: true }), INSTALL_MILLISECONDS_MAX);
  return packed;
}
