/** The commit that a node reports. Only compiled files have it, so a build changes no source. */
import { spawnSync } from 'node:child_process';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Writes the commit into the compiled broker, unless it is there already.
 * @param {string} clone
 * @param {NodeJS.ProcessEnv} env
 */
export function stampCommit(clone, env) {
  const file = join(clone, 'packages', 'broker', 'dist', 'runtime', 'commit.js');
  const code = `export const COMMIT = ${JSON.stringify(commitOf(clone, env))};\n`;
  if (readFileSync(file, 'utf8') === code) return;
  // A node that starts now must not read half of the file.
  const draft = `${file}.${process.pid}`;
  writeFileSync(draft, code);
  renameSync(draft, file);
}

/**
 * @param {string} clone
 * @param {NodeJS.ProcessEnv} env
 * @returns {string} empty if neither SERIATIM_COMMIT nor git knows the commit
 */
export function commitOf(clone, env) {
  const given = env['SERIATIM_COMMIT']?.trim() ?? '';
  if (!/^[\w.+-]{0,64}$/.test(given))
    throw new Error(`SERIATIM_COMMIT is "${given}". Use at most 64 of [A-Za-z0-9._+-], or leave it empty.`);
  if (given !== '') return given;
  // Without --git-dir, a copy inside another project would get the commit of that project.
  const args = ['--git-dir', join(clone, '.git'), 'rev-parse', '--verify', 'HEAD'];
  const { status, stdout } = spawnSync('git', args, { env, encoding: 'utf8' });
  return status === 0 ? stdout.trim() : '';
}
