/** What the README tells a newcomer to type does what it says, also twice in a row. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { until } from '../../scripts/lib/node-process.mjs';
import { seriatim } from '../support/command.ts';
import { ProcessCluster } from '../support/process-cluster.ts';
import { repository } from '../support/source-files.ts';

const readme = readFileSync(join(repository, 'README.md'), 'utf8');
const blocks = (language: string): string[] =>
  [...readme.matchAll(/^```(\w*)\n(.*?)^```$/gms)]
    .filter((match) => match[1] === language)
    .map((match) => match[2] ?? '');
/** Words of each `npx seriatim …` of each block, without the comment behind it. */
const commands = blocks('')
  .map((block) => [...block.matchAll(/^npx seriatim ([^#\n]+)/gm)].map((match) => match[1]?.trim() ?? ''))
  .filter((block) => block.length > 0)
  .map((block) => block.map((text) => text.split(/\s+/)));
// The first block starts a node. install.proof.ts runs it.
const [, resolving, storing, watching] = commands;
const [works = '', fails = ''] = blocks('js');

let cluster: ProcessCluster;
beforeAll(async () => {
  cluster = await ProcessCluster.start();
});
afterAll(() => cluster?.destroy());

async function typed(block: readonly (readonly string[])[] | undefined): Promise<string> {
  let output = '';
  for (const args of block ?? []) {
    const { code, stdout, stderr } = await seriatim(cluster.endpoints, ...args);
    expect(code, `${args.join(' ')}: ${stderr}`).toBe(0);
    output += stdout + stderr;
  }
  return output;
}

/**
 * Runs a program from the clone's top, at this cluster's addresses. Sends SIGINT once `isDone`.
 * Returns what it printed, without its error output, and its exit code.
 */
async function program(code: string, isDone: (output: string) => boolean | Promise<boolean>, env = {}) {
  const addresses = cluster.endpoints.map((endpoint) => `'${endpoint}'`).join(', ');
  const here = code.replace(/(?<=endpoints: )\[.*?\]/, `[${addresses}]`);
  expect(here).not.toContain(':7101');
  const child = spawn(process.execPath, ['--input-type=module', '-e', here], {
    cwd: repository,
    env: { ...process.env, ...env },
  });
  const ended = once(child, 'exit');
  let output = '';
  child.stdout.on('data', (bytes: Buffer) => {
    output += bytes.toString();
  });
  try {
    await until('what the program prints', 60_000, () => child.exitCode !== null || isDone(output));
    child.kill('SIGINT');
    await ended;
    return { output, code: child.exitCode };
  } finally {
    child.kill('SIGKILL');
  }
}

it('stores and reads orders on the command line', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-readme-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'orders.csv');
  writeFileSync(file, blocks('csv').join(''));
  const here = storing?.map((args) => args.map((word) => (word === 'orders.csv' ? file : word)));
  expect(await typed(here)).toMatch(/created.*paid/s);
  expect((await typed(here)).match(/paid/g)).toHaveLength(1);
});

it('sends and handles messages, each time it is started', async () => {
  const first = await program(works, (output) => output.includes('paid'));
  expect(first).toEqual({ output: 'order-17 1 created\norder-17 2 paid\n', code: 0 });
  const second = await program(works, (output) => output.includes('paid'));
  expect(second).toEqual({ output: 'order-17 3 created\norder-17 4 paid\n', code: 0 });
});

it('parks an order that fails, explains it, and goes on in order', async () => {
  const [parked = []] = resolving ?? [];
  const isParked = async (): Promise<boolean> =>
    (await seriatim(cluster.endpoints, ...parked, '--json')).stdout.includes('order-1');
  const failing = await program(fails, isParked);
  expect(failing.output).toBe('order-2 created\norder-2 paid\norder-2 shipped\n');
  expect(await typed([['status', '--wait']])).toContain('1 group parked');
  expect(await typed(resolving)).toContain('no such customer');
  const fixed = await program(fails, (output) => output.includes('order-1 shipped'), { FIXED: '1' });
  const ofFirst = fixed.output.split('\n').filter((line) => line.startsWith('order-1'));
  expect(ofFirst.slice(0, 3)).toEqual(['order-1 created', 'order-1 paid', 'order-1 shipped']);
});

it('shows how the cluster is', async () => {
  await typed([['status', '--wait']]);
  expect(await typed(watching)).toContain('sales');
  expect(commands).toHaveLength(4);
});
