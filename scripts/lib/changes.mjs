/** What git knows about the files of a clone. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { lstatSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';

/**
 * The files that differ from a commit, also deleted and untracked ones. Throws if git fails.
 * @param {string} clone
 * @param {string} [since] if this is on another branch, the last common commit counts
 * @returns {string[]} paths from the clone's top
 */
export function changedFiles(clone, since = 'HEAD') {
  const base = git(clone, ['merge-base', since, 'HEAD']).trim();
  const tracked = git(clone, ['diff', '--name-only', '--no-renames', '-z', base, '--']);
  const untracked = git(clone, ['ls-files', '--others', '--exclude-standard', '-z']);
  return [...new Set(`${tracked}${untracked}`.split('\0'))].filter((path) => path !== '').sort();
}

/**
 * Names the content of a clone: its commit, and then a hash of the uncommitted changes, if any.
 * Throws if git fails.
 * @param {string} clone
 * @returns {string}
 */
export function stateOf(clone) {
  const commit = git(clone, ['rev-parse', 'HEAD']).slice(0, 12);
  const changes = changedFiles(clone).map((path) => [path, describe(join(clone, path))]);
  return changes.length === 0 ? commit : `${commit}+${hashOf(JSON.stringify(changes)).slice(0, 12)}`;
}

/** @param {string} file */
function describe(file) {
  const stats = lstatSync(file, { throwIfNoEntry: false });
  if (stats === undefined) return 'deleted';
  if (stats.isSymbolicLink()) return `link to ${readlinkSync(file)}`;
  return stats.isFile() ? `${stats.mode} ${hashOf(readFileSync(file))}` : 'folder';
}

/** @param {string | Buffer} content */
const hashOf = (content) => createHash('sha256').update(content).digest('hex');

/**
 * @param {string} clone
 * @param {readonly string[]} args
 */
function git(clone, args) {
  // Without --git-dir, a copy inside another project would get the answers of that project.
  const all = ['--git-dir', join(clone, '.git'), ...args];
  const { status, stdout, stderr, error } = spawnSync('git', all, { cwd: clone, encoding: 'utf8' });
  if (status !== 0) throw new Error(`git ${args.join(' ')} failed. ${error?.message ?? stderr.trim()}`);
  return stdout;
}
