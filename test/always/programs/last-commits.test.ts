import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { lastCommits } from '../../../scripts/lib/long-suites.mjs';
import { findProgram } from '../../support/tools.ts';

it('CI reads the paths of the last commits, and needs no repository', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'seriatim-commits-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const settings = ['user.name=test', 'user.email=test@example.com', 'commit.gpgSign=false'];
  const git = (...args: string[]) =>
    execFileSync(findProgram('git'), [...settings.flatMap((one) => ['-c', one]), ...args], { cwd });
  expect(lastCommits(cwd)).toEqual([]);
  git('init', '--quiet');
  for (const files of [['first'], ['a', 'b'], ['c']]) {
    for (const file of files) writeFileSync(join(cwd, file), file);
    git('add', '.');
    git('commit', '--message', 'Add files');
  }
  expect(lastCommits(cwd)).toEqual([['c'], ['a', 'b']]);
});
