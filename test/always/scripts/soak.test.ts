/** The soak resumes. Its suites are fakes here. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ScratchClone } from './scratch-clone.ts';

const MAIN = join(import.meta.dirname, 'fake-soak-main.mjs');

const newClone = (): ScratchClone => new ScratchClone({ '.gitignore': '.soak\nwork\n', source: 'first' });
const read = (clone: ScratchClone, name: string): string =>
  existsSync(join(clone.path, name)) ? readFileSync(join(clone.path, name), 'utf8') : '';

function startSoak(clone: ScratchClone, suites = ['a', 'b', 'c'], seed = 6) {
  clone.write({ 'work/runs': '' });
  const child = spawn(process.execPath, [MAIN, ...suites], {
    cwd: clone.path,
    env: { ...process.env, TEST_SEED: `${seed}`, RAFT_SEED: '7' },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void child.kill());
  let output = '';
  child.stdout.on('data', (text) => {
    output += text;
  });
  const ended = once(child, 'close').then(([code]) => {
    const rows = output.slice(output.lastIndexOf('\n\n')).trim().split('\n');
    const table = rows.map((row) => row.split(/ {2,}/));
    const results = table.slice(1).map(([, result]) => result);
    return { code, output, table, results, ran: read(clone, 'work/runs').split('\n').slice(0, -1) };
  });
  return { child, ended };
}

const soak = (...args: Parameters<typeof startSoak>) => startSoak(...args).ended;

/** A process that has ended may wait for its parent to notice. */
function isRunning(pid: string): boolean {
  try {
    if (process.platform === 'linux') return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
    return process.kill(Number(pid), 0);
  } catch {
    return false;
  }
}

it('goes on after a failure, ends with one table, and then repeats only what has failed', async () => {
  const clone = newClone();
  clone.write({ 'work/b': 'echo the reason; echo "2 passed, 1 failed, 0 skipped"; exit 1' });
  const first = await soak(clone);
  expect(first).toMatchObject({ code: 1, ran: ['a', 'b', 'c'] });
  expect(first.output).toContain('the reason');
  const time = expect.stringMatching(/^\d+ s$/);
  expect(first.table).toEqual([
    ['Suite', 'Result', 'Tests', 'Time', 'Seed'],
    ['a', 'passed', '7 passed, 0 failed, 0 skipped', time, '6'],
    ['b', 'failed', '2 passed, 1 failed, 0 skipped', time, '6'],
    ['c', 'passed', '7 passed, 0 failed, 0 skipped', time, '6'],
  ]);
  clone.write({ 'work/b': '' });
  const results = ['passed', 'passed', 'passed'];
  expect(await soak(clone)).toMatchObject({ code: 0, ran: ['b'], results });
  expect(await soak(clone)).toMatchObject({ code: 0, ran: [], results });
});

it.each([
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const)('ends its children on %s, and resumes with the interrupted suite', async (signal, code) => {
  const clone = newClone();
  // The suite ends with 0 on the signal, and leaves a child that ignores it.
  const child = `sh -c 'trap "" INT TERM; echo $$ >work/pid; exec sleep 600' &`;
  clone.write({ 'work/b': `trap 'exit 0' INT TERM; ${child} wait` });
  const first = startSoak(clone);
  await expect.poll(() => read(clone, 'work/pid')).toMatch(/\n$/);
  const pid = read(clone, 'work/pid').trim();
  expect(isRunning(pid)).toBe(true);
  first.child.kill(signal);
  expect(await first.ended).toMatchObject({ code, results: ['passed', 'interrupted', 'not run'] });
  await expect.poll(() => isRunning(pid)).toBe(false);
  clone.write({ 'work/b': '' });
  expect(await soak(clone)).toMatchObject({ code: 0, ran: ['b', 'c'] });
});

it('keeps results apart for each commit, seed and uncommitted change', async () => {
  const clone = newClone();
  const runs = async (seed?: number): Promise<number> => (await soak(clone, ['a'], seed)).ran.length;
  clone.write({ source: 'second' });
  expect([await runs(), await runs()]).toEqual([1, 0]);
  clone.write({ source: 'third' });
  expect(await runs()).toBe(1);
  clone.write({ source: 'first' });
  expect([await runs(), await runs(7), await runs()]).toEqual([1, 1, 0]);
  for (const text of ['one', 'other']) {
    clone.write({ 'new/file': text });
    expect(await runs()).toBe(1);
  }
  rmSync(join(clone.path, 'source'));
  expect(await runs()).toBe(1);
  clone.commit();
  expect(await runs()).toBe(1);
});

it('stops when a file changes, and does not count the suite that saw the change', async () => {
  const clone = newClone();
  clone.write({ 'work/b': 'echo second >source' });
  expect(await soak(clone)).toMatchObject({ code: 1, results: ['passed', 'interrupted', 'not run'] });
  clone.write({ 'work/b': '', source: 'first' });
  expect(await soak(clone)).toMatchObject({ code: 0, ran: ['b', 'c'] });
});

it('hides the variables that would make a suite do less', async () => {
  const clone = newClone();
  clone.write({ 'work/a': '[ -z "$RAFT_SEED" ] || exit 1' });
  expect(await soak(clone, ['a'])).toMatchObject({ code: 0, ran: ['a'] });
});

it('runs two light suites at once, after the others', async () => {
  const clone = newClone();
  const waitFor = (other: string): string => `until grep -q ${other} work/runs; do sleep 0.05; done`;
  clone.write({ 'work/light1': waitFor('light2'), 'work/light2': waitFor('light1') });
  const { code, ran } = await soak(clone, ['light1', 'light2', 'a']);
  expect({ code, first: ran[0], count: ran.length }).toEqual({ code: 0, first: 'a', count: 3 });
});
