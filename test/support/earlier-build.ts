import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { repository } from './source-files.ts';

/** Builds an earlier commit in a directory that goes with the test. Returns that directory. */
export function buildCommit(commit: string): string {
  if (spawnSync('git', ['cat-file', '-e', commit], { cwd: repository }).status !== 0) {
    throw new Error(`This proof needs git and the commit ${commit}. Try \`git fetch --unshallow\`.`);
  }
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-previous-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const input = execFileSync('git', ['archive', commit], { cwd: repository, maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x'], { cwd: directory, input });
  // The earlier commit shares the downloads of this clone.
  const cache = join(repository, '.npm-cache');
  const env = { ...process.env, npm_config_cache: cache, npm_config_store_dir: join(cache, 'pnpm/store') };
  execFileSync(process.execPath, ['scripts/setup.mjs'], {
    cwd: directory,
    env: { ...env, SERIATIM_COMMIT: '' },
  });
  return directory;
}

/** The node's program in a built directory. */
export const nodeProgramIn = (directory: string): string =>
  join(directory, 'packages/broker/bin/seriatim-node.js');
