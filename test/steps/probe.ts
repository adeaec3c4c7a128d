/** Asks child processes for CPU profiles, and for their memory after a garbage collection. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pause, until } from '../../scripts/lib/node-process.mjs';
import { ownBytesOf } from '../costs/cost.ts';

const QUIET_MILLISECONDS = 3_000;

/** Bytes of a process: its heap and buffers, its memory as `ownBytesOf` counts it, and its RSS. */
export type Memory = Readonly<Record<'live' | 'own' | 'rss', number>>;

interface Answers {
  memory: NodeJS.MemoryUsage;
  startProfile: object;
  endProfile: object;
}

/** Each Node process that starts after this call can be asked. */
export function installProbe(): void {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-probe-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  const preload = new URL('./probe-preload.mjs', import.meta.url);
  process.env['PROBE_DIRECTORY'] = directory;
  process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --import=${preload}`;
}

export async function ask<Question extends keyof Answers>(
  pid: number | undefined,
  question: Question,
): Promise<Answers[Question]> {
  if (pid === undefined) throw new Error('the measured process has ended');
  const path = `${process.env['PROBE_DIRECTORY']}/${pid}`;
  rmSync(`${path}.answer`, { force: true });
  writeFileSync(path, question);
  process.kill(pid, 'SIGUSR2');
  const read = (): Answers[Question] => JSON.parse(readFileSync(`${path}.answer`, 'utf8'));
  await until(`an answer of process ${pid}`, 60_000, () => read() !== undefined);
  return read();
}

/** The memory of a process after a garbage collection. */
export async function memoryOf(pid: number | undefined): Promise<Memory> {
  // V8 returns free pages to the system some time after a collection.
  await ask(pid, 'memory');
  await pause(QUIET_MILLISECONDS);
  const { heapUsed, external, rss } = await ask(pid, 'memory');
  return { live: heapUsed + external, own: ownBytesOf(pid ?? 0), rss };
}
