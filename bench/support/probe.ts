/** Asks child processes for CPU profiles, and for their memory after a garbage collection. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pause, until } from '../../scripts/lib/node-process.mjs';
import { ownBytesOf } from '../../test/support/cost.ts';

const QUIET_MILLISECONDS = 3_000;

/** Bytes of a process: its heap and buffers, its memory as `ownBytesOf` counts it, and its RSS. */
export type Memory = Readonly<Record<'live' | 'own' | 'rss', number>>;

interface Answers {
  memory: NodeJS.MemoryUsage;
  startProfile: object;
  endProfile: object;
}

/** This process can then be asked, and each Node process that starts later. */
export async function installProbe(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-probe-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  const preload = new URL('./probe-preload.mjs', import.meta.url);
  process.env['PROBE_DIRECTORY'] = directory;
  process.env['NODE_OPTIONS'] = `${process.env['NODE_OPTIONS'] ?? ''} --import=${preload}`;
  await import(preload.href);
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

/** Runs `work`, and writes a CPU profile of each of these processes, by its name. */
export async function profiled<T>(
  directory: string,
  pids: Readonly<Record<string, number | undefined>>,
  work: () => Promise<T>,
): Promise<T> {
  await Promise.all(Object.values(pids).map((pid) => ask(pid, 'startProfile')));
  const result = await work();
  mkdirSync(directory, { recursive: true });
  const write = async ([name, pid]: [string, number | undefined]): Promise<void> =>
    writeFileSync(join(directory, `${name}.cpuprofile`), JSON.stringify(await ask(pid, 'endProfile')));
  await Promise.all(Object.entries(pids).map(write));
  return result;
}
