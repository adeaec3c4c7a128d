/**
 * Measures one clone for `bench --compare`: `bench-build CLONE OPTIONS`. It does one phase for each
 * message of its parent, and answers when the phase is done. The last answer has the report.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';
import { BenchRun } from '../bench/bench-run.ts';

/** The cluster's ports are below those that the system gives to outgoing connections. */
const PORTS = { min: 10_000, max: 30_000 };

const [clone = '', given = '{}'] = process.argv.slice(2);
const data = mkdtempSync(join(tmpdir(), 'seriatim-bench-'));
let cluster: { readonly child: ChildProcess; readonly ended: Promise<unknown> } | null = null;

for (const event of ['disconnect', 'SIGINT', 'SIGTERM', 'SIGHUP']) process.on(event, () => void end());
try {
  await once(process, 'message');
  const options = { ...JSON.parse(given), endpoints: await startCluster() };
  const client = await import(pathToFileURL(join(clone, 'packages', 'client', 'dist', 'index.js')).href);
  process.send?.({ report: await new BenchRun({ terminal: process, options, client, awaitTurn }).measure() });
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  await end();
}

async function awaitTurn(): Promise<void> {
  process.send?.({});
  await once(process, 'message');
}

/** Runs the clone's `npm start`, which installs and builds if necessary. Returns the endpoints. */
function startCluster(): Promise<readonly string[]> {
  const port = randomInt(PORTS.min, PORTS.max);
  const argv = [join(clone, 'scripts', 'start.mjs'), '--no-demo', '--port', String(port), '--data', data];
  const child = spawn(process.execPath, argv, { stdio: ['ignore', 'pipe', 'inherit'] });
  cluster = { child, ended: once(child, 'exit') };
  return new Promise((resolve, reject) => {
    child.once('exit', () => reject(new Error(`the cluster of ${clone} did not start`)));
    createInterface(child.stdout).on('line', (line) => {
      if (line.startsWith('Ready')) resolve([0, 1, 2].map((node) => `127.0.0.1:${port + node}`));
    });
  });
}

async function end(): Promise<void> {
  cluster?.child.kill('SIGTERM');
  await cluster?.ended;
  rmSync(data, { recursive: true, force: true });
  process.exit();
}
