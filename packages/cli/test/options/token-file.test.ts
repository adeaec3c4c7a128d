import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { clusterOf } from '../../src/options/clients.ts';
import { tokenFile } from '../../src/options/token-file.ts';
import { withCommonOptions } from '../../src/options/usage.ts';

const folder = mkdtempSync(join(tmpdir(), 'seriatim-token-'));
const file = join(folder, 'token');
afterAll(() => rmSync(folder, { recursive: true }));

it('needs a token at first, and later keeps the last valid one', () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const token = tokenFile(file);
  const after = (text: string): string => {
    writeFileSync(file, text);
    vi.advanceTimersByTime(500);
    return token();
  };
  expect(() => after('')).toThrow('must hold one token');
  expect(['a\n', '', 'b c', 'd'].map(after)).toEqual(['a', 'a', 'a', 'd']);
});

it.each([
  ['file', [], { SERIATIM_TOKEN_FILE: file }],
  ['variable', [], { SERIATIM_TOKEN_FILE: file, SERIATIM_TOKEN: 'variable' }],
  ['option', ['--token', 'option'], { SERIATIM_TOKEN_FILE: file }],
  ['file', ['--token-file', file], { SERIATIM_TOKEN: 'variable' }],
])('takes the token of the %s in case %#', (expected, words, env) => {
  writeFileSync(file, 'file');
  const command = withCommonOptions(new Command(), env).parse(words, { from: 'user' });
  expect(clusterOf(command.opts()).token).toBe(expected);
});

it('lets Node follow links to modules after it has looked at a pipe', () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const { resolve } = createRequire(file);
  const pipe = join(folder, 'pipe');
  writeFileSync(join(folder, 'real.js'), '');
  const real = resolve('./real.js');
  execFileSync('mkfifo', [pipe]);
  spawn('sh', ['-c', 'echo a > "$0"', pipe]);
  const token = tokenFile(pipe);
  for (const link of ['./first.js', './later.js']) {
    symlinkSync(real, join(folder, link));
    expect([token(), resolve(link)]).toEqual(['a', real]);
    vi.advanceTimersByTime(500);
  }
});
