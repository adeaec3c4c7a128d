/** Talks to the benchmark's processes, and watches their use of the CPU. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface, type Interface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuMicrosOf } from '../../test/support/cost.ts';

const ANSWER_MILLISECONDS_MAX = 120_000;
/** Processes count as idle if they use less than this share of a core during one pause. */
const IDLE_CORES_MAX = 0.4;
const PAUSE_MILLISECONDS = 200;
const PAUSES_MAX = 15;
const POLL_MILLISECONDS_MAX = 600_000;

/** A client process that answers each line with one line. */
export class Dialogue {
  readonly process: ChildProcess;
  readonly #name: string;
  readonly #answers: Interface;

  constructor(name: string, process: ChildProcess) {
    if (process.stdout === null) throw new Error(`the client of ${name} has no pipe`);
    this.process = process;
    this.#name = name;
    this.#answers = createInterface(process.stdout);
  }

  async ask(text: string): Promise<string> {
    this.process.stdin?.write(`${text}\n`);
    const signal = AbortSignal.timeout(ANSWER_MILLISECONDS_MAX);
    const [line] = await once(this.#answers, 'line', { signal }).catch(() => {
      throw new Error(`${this.#name} did not finish within ${ANSWER_MILLISECONDS_MAX / 1000} s: ${text}`);
    });
    return line;
  }
}

/** Asks until the answer is true. Each question costs the nodes time, so mind the pause. */
export async function poll(
  what: string,
  pauseMilliseconds: number,
  isDone: () => Promise<boolean>,
): Promise<void> {
  const end = performance.now() + POLL_MILLISECONDS_MAX;
  while (!(await isDone())) {
    if (performance.now() > end) throw new Error(`${what} took more than ${POLL_MILLISECONDS_MAX / 1000} s.`);
    await sleep(pauseMilliseconds);
  }
}

export const cpuMicrosOfAll = (processes: readonly ChildProcess[]): number =>
  processes.reduce((sum, { pid = 0 }) => sum + cpuMicrosOf(pid), 0);

/** Compilers and collectors go on working after a load, and would slow down the next turn. */
export async function awaitIdle(processes: readonly ChildProcess[]): Promise<void> {
  for (let pauses = 0; pauses < PAUSES_MAX; pauses++) {
    const before = cpuMicrosOfAll(processes);
    await sleep(PAUSE_MILLISECONDS);
    if (cpuMicrosOfAll(processes) - before < IDLE_CORES_MAX * PAUSE_MILLISECONDS * 1000) return;
  }
}
