/** The scripts that run tests: their names, their seed, and what CI runs in turn. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { orderOfLongSuites } from '../../../scripts/lib/long-suites.mjs';
import { ciSuite } from '../../../scripts/lib/suites.mjs';
import { LONG_SUITES, PACKAGE_FILES } from '../../../scripts/lib/test-files.mjs';
import { TEST_SEED } from '../../../scripts/lib/test-seed.mjs';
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

it('CI runs each file outside the quick suite in some turn', () => {
  const turns = LONG_SUITES.map((_, turn) => ciSuite(turn, orderOfLongSuites([], turn)[0]));
  const reached = new Set(turns.flatMap(({ paths }) => paths));
  const files = ['test', 'packages']
    .flatMap((folder) => sourceFiles(folder, ['.test.ts', '.proof.ts']))
    .map(({ path }) => path);
  const quick = /^test\/quick\/.*\.test\.ts$/;
  expect(files.filter((path) => !quick.test(path) && !reached.has(path))).toEqual([]);
});

it('CI runs the slow tests in each turn', () => {
  const slow = PACKAGE_FILES.filter((path) => path.includes('/slow/'));
  expect(slow).not.toEqual([]);
  for (const seed of [0, 1, 2]) expect(ciSuite(seed, 'backup').paths).toEqual(expect.arrayContaining(slow));
});

describe('the seed', () => {
  const print = "console.log((await import('./scripts/lib/test-seed.mjs')).TEST_SEED)";
  const seedWith = (TEST_SEED: string) => node(['--input-type=module', '-e', print], { TEST_SEED });

  it('is the same in each run, unless a variable sets it', () => {
    expect(seedWith('').stdout).toMatch(/^\d+\n$/);
    expect(seedWith('').stdout).toBe(seedWith('').stdout);
    expect(seedWith('17').stdout).toBe('17\n');
    expect(seedWith('-1').stderr).toContain('TEST_SEED must be a whole number');
  });

  it('decides what fast-check draws', () => {
    expect(fc.sample(fc.nat(), 5)).toEqual(fc.sample(fc.nat(), { seed: TEST_SEED, numRuns: 5 }));
  });
});
