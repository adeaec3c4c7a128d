import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { UsageError } from '../options/usage.ts';
import type { Comparison, Report } from './bench-report.ts';
import type { BenchOptions } from './bench-run.ts';

/** From the top of a clone. */
const PROGRAM = join('packages', 'cli', 'dist', 'bin', 'bench-build.js');

/**
 * Measures this clone and the one in `directory`. Each gets its own cluster, and a process that
 * sends the same load through the clone's client library. They take turns, round by round, so that
 * a change in the machine's speed affects both.
 */
export async function compareBuilds(directory: string, options: BenchOptions): Promise<Comparison> {
  if (!existsSync(join(directory, 'scripts', 'start.mjs'))) {
    throw new UsageError(`--compare needs two clones of Seriatim's repository; ${directory} is not one`);
  }
  const clone = ownClone();
  const other = new Build(join(clone, PROGRAM), resolve(directory), options);
  const own = new Build(join(clone, PROGRAM), clone, options);
  try {
    while (other.report === null || own.report === null) {
      await other.runPhase();
      await own.runPhase();
    }
    return { this: own.report, other: other.report };
  } finally {
    await Promise.all([other.stop(), own.stop()]);
  }
}

/** The clone that holds this code. Its bundle lies at another depth than its compiled file. */
function ownClone(): string {
  for (let path = fileURLToPath(import.meta.url); path !== dirname(path); path = dirname(path)) {
    if (existsSync(join(path, PROGRAM))) return path;
  }
  throw new UsageError("--compare needs two clones of Seriatim's repository; run it in one of them");
}

/** The process that measures one clone; see bin/bench-build.ts. */
class Build {
  report: Report | null = null;
  readonly #clone: string;
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;

  constructor(program: string, clone: string, options: BenchOptions) {
    this.#clone = clone;
    this.#child = fork(program, [clone, JSON.stringify(options)], { stdio: ['ignore', 2, 2, 'ipc'] });
    this.#ended = once(this.#child, 'exit');
  }

  /** Lets the process do its next phase, and waits for the end of it. */
  async runPhase(): Promise<void> {
    if (this.report !== null) return;
    this.#child.send('go', () => {});
    const said = await Promise.race([once(this.#child, 'message'), this.#ended.then(() => null)]);
    if (said === null) throw new Error(`the benchmark of ${this.#clone} has failed`);
    this.report = said[0].report ?? null;
  }

  async stop(): Promise<void> {
    if (this.#child.connected) this.#child.disconnect();
    await this.#ended;
  }
}
