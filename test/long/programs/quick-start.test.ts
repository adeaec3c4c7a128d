/**
 * test/always/manual follows the quick start, but lets a program print more than the page shows. Here its
 * programs must print nothing else. They run in the clone, on three nodes.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../../../scripts/lib/node-process.mjs';
import { seriatim } from '../../support/command.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { repository } from '../../support/source-files.ts';

const page = readFileSync(join(repository, 'docs/start/quick-start.md'), 'utf8');
const [first = '', send = '', billing = ''] = [...page.matchAll(/^```js\n(.*?)^```$/gms)].map(
  ([, code]) => code,
);

let cluster: ProcessCluster;
beforeAll(async () => {
  cluster = await ProcessCluster.start();
});
afterAll(() => cluster?.destroy());

async function typed(command: string): Promise<string> {
  const { code, stdout, stderr } = await seriatim(cluster.endpoints, ...command.split(' '));
  expect(code, `${command}: ${stderr}`).toBe(0);
  return stdout + stderr;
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

it('sends and handles messages, each time it is started', async () => {
  const firstRun = await program(first, (output) => output.includes('paid'));
  expect(firstRun).toEqual({ output: 'order-17 1 created\norder-17 2 paid\n', code: 0 });
  const secondRun = await program(first, (output) => output.includes('paid'));
  expect(secondRun).toEqual({ output: 'order-17 3 created\norder-17 4 paid\n', code: 0 });
});

it('parks only the order that fails, and goes on in order', async () => {
  const linesOf = (group: string): string => `${group} 1 created\n${group} 2 paid\n${group} 3 shipped\n`;
  const isParked = async (): Promise<boolean> =>
    (await typed('group parked sales billing --json')).includes('order-1');
  await typed('subscription alter sales billing --max-deliveries 3');
  expect(await program(send, () => false)).toEqual({ output: '', code: 0 });
  expect(await program(billing, isParked)).toEqual({ output: linesOf('order-2'), code: 0 });
  expect(await typed('status --wait')).toContain('1 group parked');
  await typed('group resolve sales billing order-1 --retry');
  const fixed = await program(billing, (output) => output.includes('shipped'), { FIXED: '1' });
  expect(fixed).toEqual({ output: linesOf('order-1'), code: 0 });
});
