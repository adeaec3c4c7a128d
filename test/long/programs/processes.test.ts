/** `seriatim-node --processes`. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { freePortRange } from '../../support/free-ports.ts';
import { repository } from '../../support/source-files.ts';

const IDS = [1, 2, 3];
const PATIENCE = { timeout: 40_000 };
const directory = mkdtempSync(join(tmpdir(), 'seriatim-processes-'));
const port = await freePortRange(9);
const at = (step: number): string => `127.0.0.1:${port + step}`;
const command = [
  join(repository, 'packages/broker/bin/seriatim-node.js'),
  ...['--processes=3', '--node-id=1', `--data-directory=${directory}`, `--peers=1=${at(3)}`],
  ...[`--listen-client=${at(0)}`, `--listen-peer=${at(3)}`, `--listen-http=${at(6)}`],
  '--shutdown-milliseconds=4000',
];
const pidFile = (id: number): string => join(directory, `node-${id}`, 'node.pid');
const pidOf = (id: number): number => Number(readFileSync(pidFile(id), 'utf8'));
const isReady = async (id: number): Promise<boolean> =>
  (await fetch(`http://${at(5 + id)}/readyz`).catch(() => null))?.ok === true;
const untilReady = (...expected: boolean[]): Promise<void> =>
  expect.poll(() => Promise.all(IDS.map(isReady)), PATIENCE).toEqual(expected);

afterAll(() => rmSync(directory, { recursive: true }));

async function start() {
  const supervisor = spawn(process.execPath, command, { stdio: ['ignore', 'ignore', 'pipe'] });
  // The nodes inherit the pipe, so it closes only when all of them have ended.
  supervisor.stderr.resume();
  const allEnded = once(supervisor, 'close');
  onTestFinished(async () => {
    supervisor.kill();
    await allEnded;
  });
  await untilReady(true, true, true);
  return { supervisor, allEnded };
}

it('restarts a crashed node by itself, a stopped one on request, and passes SIGTERM on', async () => {
  const { supervisor, allEnded } = await start();
  const [first, second] = [pidOf(1), pidOf(2)];
  process.kill(pidOf(3), 'SIGTERM');
  await expect.poll(() => existsSync(pidFile(3)), PATIENCE).toBe(false);
  process.kill(second, 'SIGKILL');
  await expect.poll(() => pidOf(2), PATIENCE).not.toBe(second);
  await untilReady(true, true, false);
  expect(existsSync(pidFile(3))).toBe(false);
  supervisor.kill('SIGUSR2');
  await untilReady(true, true, true);
  expect(pidOf(1)).toBe(first);
  supervisor.kill('SIGTERM');
  expect(await allEnded).toEqual([0, null]);
});

it('leaves no orphans when the supervisor is killed', async () => {
  const { supervisor, allEnded } = await start();
  supervisor.kill('SIGKILL');
  await allEnded;
  expect(IDS.map(pidFile).filter(existsSync)).toEqual([]);
});

it('kills a node that hangs at the stop', async () => {
  const { supervisor, allEnded } = await start();
  process.kill(pidOf(1), 'SIGSTOP');
  supervisor.kill('SIGINT');
  expect(await allEnded).toEqual([1, null]);
});

it("refuses a single node's data directory, as the tests above have left it", () => {
  const args = [...command, `--data-directory=${join(directory, 'node-1')}`];
  const result = spawnSync(process.execPath, args, { ...PATIENCE, encoding: 'utf8' });
  expect(result).toMatchObject({ status: 2, stderr: expect.stringContaining('holds a single node') });
});

/** Starts a node that fails. Returns the output once its last line matches. */
async function failedStart(flags: string[], lastLine: RegExp): Promise<string> {
  const supervisor = spawn(process.execPath, [...command, '--processes=1', ...flags]);
  let output = '';
  supervisor.stderr.on('data', (bytes: Buffer) => {
    output += bytes.toString();
  });
  onTestFinished(async () => {
    supervisor.kill();
    await once(supervisor, 'close');
  });
  await expect.poll(() => output.trimEnd().split('\n').at(-1), PATIENCE).toMatch(lastLine);
  return output;
}

it('says in its last line why a node cannot start', async () => {
  await failedStart(
    [`--admin-token-file=${join(directory, 'no-token')}`],
    /^seriatim-node: node 1 can't start: adminTokenFile: .*no such file.*next attempt is in \d+ s$/,
  );
});

it.each([
  ['client', 0],
  ['peer', 3],
  ['HTTP', 6],
])('reports a busy %s port without a stack trace', async (_, step) => {
  const other = createServer().listen(port + step, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  const flags = [`--data-directory=${join(directory, `busy-${step}`)}`];
  const output = await failedStart(flags, new RegExp(`port ${port + step} of 127.0.0.1 is in use`));
  expect(output).toContain('EADDRINUSE');
  expect(output).not.toContain('    at ');
});
