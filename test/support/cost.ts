/** Reads what processes have used from Linux's /proc. */
import { readdirSync, readFileSync } from 'node:fs';

/** What some work costs, in all processes together. */
export interface Cost {
  readonly cpuMicros: number;
  /** System calls that read or write: files, sockets and signals between threads. */
  readonly calls: number;
  /** How often a thread slept and had to be woken. */
  readonly wakeUps: number;
  /** Bytes that those system calls copied. */
  readonly bytes: number;
}

const MICROS_PER_TICK = 10_000;

/** Makes a cost, figure by figure. */
export function costOf(figure: (name: keyof Cost) => number): Cost {
  return {
    cpuMicros: figure('cpuMicros'),
    calls: figure('calls'),
    wakeUps: figure('wakeUps'),
    bytes: figure('bytes'),
  };
}

/** What `more` costs beyond `less`, divided by `units`. */
export function beyond(more: Cost, less: Cost, units = 1): Cost {
  return costOf((name) => (more[name] - less[name]) / units);
}

/** What these processes have used since they started. */
export function usedBy(pids: readonly number[]): Cost {
  const costs = pids.map(usedByOne);
  return costOf((name) => sum(costs.map((cost) => cost[name])));
}

/** Bytes that these processes have read, from files and sockets, since they started. */
export function readBy(pids: readonly number[]): number {
  return sum(pids.map((pid) => field(readFileSync(`/proc/${pid}/io`, 'utf8'), 'rchar')));
}

/** Bytes that a process has written to files since it started. */
export function storedBy(pid: number): number {
  return field(readFileSync(`/proc/${pid}/io`, 'utf8'), 'write_bytes');
}

/** The most memory that a process has had since it started (its peak RSS), in bytes. */
export function peakBytesOf(pid: number): number {
  return 1024 * field(readFileSync(`/proc/${pid}/status`, 'utf8'), 'VmHWM');
}

/** The memory of a process and its children, without the pages of files, in bytes. */
export function ownBytesOf(pid: number): number {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
  return (
    1024 * field(readFileSync(`/proc/${pid}/status`, 'utf8'), 'RssAnon') +
    sum(children.map(Number).map(ownBytesOf))
  );
}

function field(text: string, name: string): number {
  return Number(new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(text)?.[1]);
}

/** The CPU time that a process has used since it started. */
export function cpuMicrosOf(pid: number): number {
  // User and system time are the 12th and 13th field after the name of the process.
  const ticks = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ')
    .slice(11, 13);
  return sum(ticks.map(Number)) * MICROS_PER_TICK;
}

function usedByOne(pid: number): Cost {
  const read = (file: string): string => readFileSync(`/proc/${pid}/${file}`, 'utf8');
  const threads = readdirSync(`/proc/${pid}/task`).map((thread) => read(`task/${thread}/status`));
  const io = read('io');
  return {
    cpuMicros: cpuMicrosOf(pid),
    calls: field(io, 'syscr') + field(io, 'syscw'),
    wakeUps: sum(threads.map((status) => field(status, 'voluntary_ctxt_switches'))),
    bytes: field(io, 'rchar') + field(io, 'wchar'),
  };
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
