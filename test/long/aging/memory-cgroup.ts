import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { atExit } from './at-exit.ts';
import { MIB } from './figures.ts';

const V1 = {
  limit: 'memory.limit_in_bytes',
  swap: 'memory.memsw.limit_in_bytes',
  events: 'memory.oom_control',
  anonymous: 'rss',
};
const V2 = { limit: 'memory.max', swap: 'memory.swap.max', events: 'memory.events', anonymous: 'anon' };
const REMOVAL_MILLISECONDS_MAX = 10_000;

let created = 0;
let parent: { readonly path: string; readonly names: typeof V1 } | undefined;

/** A real memory limit without swap: a child of this process's own cgroup, of version 1 or 2. */
export class MemoryCgroup {
  /** Program and arguments that run a command within the limit. */
  readonly wrapper: readonly [string, ...string[]];
  /** Kills what still runs in the cgroup, and removes it. */
  readonly remove: () => void;
  readonly #path: string;
  readonly #names: typeof V1;

  constructor(limitBytes: number) {
    try {
      parent ??= ownCgroup();
      this.#names = parent.names;
      this.#path = join(parent.path, `seriatim-${process.pid}-${++created}`);
      mkdirSync(this.#path);
      this.remove = atExit(() => removeCgroup(this.#path));
      writeFileSync(join(this.#path, this.#names.limit), `${limitBytes}`);
      const swap = join(this.#path, this.#names.swap);
      // Version 1 limits the sum of memory and swap.
      if (existsSync(swap)) writeFileSync(swap, `${this.#names === V1 ? limitBytes : 0}`);
    } catch (error) {
      throw new Error(
        `Can't make a memory cgroup (${error}). This needs Linux, and a cgroup that you may divide: with version 1, run as root; with version 2, run under \`systemd-run --user --scope -p Delegate=yes\`.`,
      );
    }
    this.wrapper = ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(this.#path, 'cgroup.procs')];
  }

  /** The memory of a node and its index process, without the pages of files. */
  get anonymousBytes(): number {
    return this.#field('memory.stat', this.#names.anonymous);
  }

  /** How many processes the kernel has killed at the limit. */
  get kills(): number {
    return this.#field(this.#names.events, 'oom_kill');
  }

  #field(file: string, name: string): number {
    const text = readFileSync(join(this.#path, file), 'utf8');
    return Number(new RegExp(`^${name} (\\d+)`, 'm').exec(text)?.[1]);
  }
}

/** Throws unless this machine can set the limit, and Node sees it. */
export function requireVisibleLimit(limitBytes: number): void {
  const cgroup = new MemoryCgroup(limitBytes);
  const [program, ...args] = cgroup.wrapper;
  const seen = Number(
    execFileSync(program, [...args, process.execPath, '-p', 'String(process.constrainedMemory())']),
  );
  cgroup.remove();
  // The kernel rounds to whole pages.
  if (Math.abs(seen - limitBytes) < MIB) return;
  throw new Error(`process.constrainedMemory() is ${seen} in a cgroup of ${limitBytes} bytes`);
}

function ownCgroup(): NonNullable<typeof parent> {
  const lines = readFileSync('/proc/self/cgroup', 'utf8');
  const first = /^\d+:memory:(.*)/m.exec(lines)?.[1];
  if (first !== undefined) return { path: join('/sys/fs/cgroup/memory', first), names: V1 };
  const second = /^0::(.*)/m.exec(lines)?.[1];
  if (second === undefined) throw new Error('this process is in no cgroup with a memory controller');
  const path = join('/sys/fs/cgroup', second);
  enableChildLimits(path);
  return { path, names: V2 };
}

/** Version 2 limits only the children of an empty cgroup. So this job moves into a child too. */
function enableChildLimits(path: string): void {
  const control = join(path, 'cgroup.subtree_control');
  if (readFileSync(control, 'utf8').includes('memory')) return;
  if (processesIn(path).some((pid) => jobOf(pid) !== jobOf(process.pid))) {
    throw new Error(`other programs share ${path}`);
  }
  const leaf = join(path, `seriatim-${process.pid}`);
  mkdirSync(leaf);
  atExit(() => {
    writeFileSync(control, '-memory');
    moveProcesses(leaf, path);
    rmdirSync(leaf);
  });
  moveProcesses(path, leaf);
  writeFileSync(control, '+memory');
}

/** The process group is the third field after the name of the process. */
function jobOf(pid: number): string | undefined {
  return /^.*\) \S+ \S+ (\d+)/.exec(readFileSync(`/proc/${pid}/stat`, 'utf8'))?.[1];
}

function moveProcesses(from: string, to: string): void {
  for (const pid of processesIn(from)) writeFileSync(join(to, 'cgroup.procs'), `${pid}`);
}

function processesIn(path: string): number[] {
  return readFileSync(join(path, 'cgroup.procs'), 'utf8').split('\n').map(Number).filter(Boolean);
}

/** It blocks, because a process that exits runs no more timers. */
function removeCgroup(path: string): void {
  const deadline = performance.now() + REMOVAL_MILLISECONDS_MAX;
  while (existsSync(path)) {
    try {
      for (const pid of processesIn(path)) process.kill(pid, 'SIGKILL');
      rmdirSync(path);
    } catch (error) {
      if (performance.now() > deadline) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    }
  }
}
