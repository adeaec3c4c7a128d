/** What the benchmarks install or build. It is kept outside the clone, so that clones share it. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';

const CACHE = resolve(process.env['SERIATIM_PEERS_CACHE'] ?? join(homedir(), '.cache', 'seriatim-peers'));

/**
 * Gives the folder `name`, which `install` fills at the first use. The folder gets its name last,
 * so that an interrupted install does not count.
 */
export function cached(name: string, install: (target: string) => void): string {
  const folder = join(CACHE, name);
  if (existsSync(folder)) return folder;
  console.error(`Installing ${folder} ...`);
  mkdirSync(CACHE, { recursive: true });
  const partial = mkdtempSync(`${folder}.partial-`);
  try {
    install(partial);
    // Another clone may have been quicker.
    if (!existsSync(folder)) renameSync(partial, folder);
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
  return folder;
}

/** Runs an installer. Its output goes to standard error, because standard output is for figures. */
export function run(
  program: string,
  args: readonly string[],
  { cwd, variables }: { readonly cwd?: string; readonly variables?: NodeJS.ProcessEnv } = {},
): void {
  const env = { ...process.env, ...variables };
  const { status } = spawnSync(program, args, { cwd, env, stdio: ['ignore', 2, 2] });
  if (status !== 0) throw new Error(`${program} has failed; see the lines above.`);
}
