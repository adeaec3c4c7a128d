/** The scripts that run tests: their names and their seed. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { seedOfCommit, TEST_SEED } from '../../../scripts/lib/test-seed.mjs';
import { repository, sourceFiles } from '../../support/source-files.ts';

const page = (path: string): string => readFileSync(join(repository, path), 'utf8');
const node = (args: readonly string[], variables = {}) =>
  spawnSync(process.execPath, args, {
    cwd: repository,
    encoding: 'utf8',
    env: { ...process.env, ...variables },
  });

describe.each([
  ['bench', 'testing.md'],
  ['soak', 'testing.md'],
  ['simulate', 'simulations.md'],
])('npm run %s', (script, manual) => {
  const { status, stderr } = node([`scripts/${script}.mjs`, 'nonsense']);
  const names = /Name one of: (.*)\./.exec(stderr)?.[1]?.split(', ') ?? [];

  it('refuses an unknown name, and lists the names that the manual describes', () => {
    expect(status).toBe(2);
    expect(names.length).toBeGreaterThan(5);
    const text = page(`docs/internals/${manual}`);
    expect(names.filter((name) => !new RegExp(`(\`|-- )${name}[\` ]`).test(text))).toEqual([]);
  });

  it('has each name that a page or another script uses', () => {
    const texts = [page('package.json'), ...sourceFiles('docs', ['.md']).map(({ text }) => text)];
    const pattern = new RegExp(`(?:npm run ${script} --|scripts/${script}.mjs) ([a-z][a-z-]*)`, 'g');
    const used = [...texts.join('\n').matchAll(pattern)].map(([, name]) => name ?? '');
    expect(used).not.toEqual([]);
    expect(used.filter((name) => !names.includes(name))).toEqual([]);
  });
});

it.each([
  ['--count abc', '--count needs a whole number'],
  ['--help', 'The flags are: --seed, --count'],
])('a simulation refuses %s, and does not report success', (flags, message) => {
  const { status, stderr } = node(['packages/testkit/dist/bin/simulate-steps.js', ...flags.split(' ')]);
  expect({ status, stderr }).toEqual({ status: 2, stderr: expect.stringContaining(message) });
});

describe('the seed', () => {
  const print = "console.log((await import('./scripts/lib/test-seed.mjs')).TEST_SEED)";
  const seedWith = (TEST_SEED: string) => node(['--input-type=module', '-e', print], { TEST_SEED });

  it('is a constant, unless a variable sets it', () => {
    expect(seedWith('').stdout).toBe('1\n');
    expect(seedWith('17').stdout).toBe('17\n');
    expect(seedWith('-1').stderr).toContain('TEST_SEED must be a whole number');
  });

  it('of the soak follows from the commit, and the variable can repeat it', () => {
    const seeds = ['dd8aa05b1234', '18fd23961234', 'ffffffffffff'].map(seedOfCommit);
    expect(new Set(seeds).size).toBe(3);
    for (const seed of seeds) expect(seedWith(`${seed}`).stdout).toBe(`${seed}\n`);
  });

  it('decides what fast-check draws', () => {
    expect(fc.sample(fc.nat(), 5)).toEqual(fc.sample(fc.nat(), { seed: TEST_SEED, numRuns: 5 }));
  });
});
