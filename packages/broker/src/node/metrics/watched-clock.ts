import type { Clock, WorkKind, WorkMarks } from '@seriatim/multiraft';
import type { StallKind } from '../../contracts/stalls.ts';

/** It is a stall if a timer has to wait for this long. */
const STALL_MILLISECONDS = 50;
/** Asking for the CPU time is a system call, so timers that fire together share one answer. */
const CPU_SAMPLE_MILLISECONDS = 10;
/** Most garbage collections that are remembered. */
const COLLECTIONS_MAX = 256;

/** What the clock needs to know of its process. */
export interface WatchedProcess {
  /** The CPU time of all threads since the start. */
  readonly cpuMilliseconds: () => number;
  /** Calls `run` after the current callback and its promise reactions, before the next event. */
  readonly afterCallback: (run: () => void) => void;
}

const SETTLED = Promise.resolve();

export const THIS_PROCESS: WatchedProcess = {
  cpuMilliseconds: () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1_000;
  },
  // A tick that a promise reaction has queued runs when no reaction is left.
  afterCallback: (run) => void SETTLED.then(() => process.nextTick(run)),
};

/**
 * A machine's clock that notices stalls of the event loop, and finds their kind. It has no timer of
 * its own: it looks at how late the node's timers are, and at how long they run.
 */
export class WatchedClock implements Clock {
  readonly work: WorkMarks;
  readonly #machine: Clock;
  readonly #process: WatchedProcess;
  readonly #onStall: (kind: StallKind, milliseconds: number) => void;
  readonly #times: WorkTimes;
  readonly #collections: (readonly [start: number, end: number])[] = [];
  #lookedAt: number;
  /** The time before this moment is part of no further stall. */
  #countsFrom: number;
  #cpu: { readonly at: number; readonly milliseconds: number };

  constructor(
    machine: Clock,
    watched: WatchedProcess,
    onStall: (kind: StallKind, milliseconds: number) => void,
  ) {
    this.#machine = machine;
    this.#process = watched;
    this.#onStall = onStall;
    this.#times = new WorkTimes(machine, watched);
    this.work = this.#times;
    this.#lookedAt = machine.now();
    this.#countsFrom = this.#lookedAt;
    this.#cpu = { at: this.#lookedAt, milliseconds: watched.cpuMilliseconds() };
  }

  now(): number {
    return this.#machine.now();
  }

  wallTime(): number {
    return this.#machine.wallTime();
  }

  after(milliseconds: number, run: () => void): () => void {
    const due = this.now() + Math.max(0, milliseconds);
    return this.#machine.after(milliseconds, () => {
      this.#look(due);
      run();
      this.#look(due);
    });
  }

  soon(run: () => void): void {
    this.#machine.soon(run);
  }

  /** Call it for each garbage collection, at most one turn of the event loop after its end. */
  collected(start: number, milliseconds: number): void {
    if (this.#collections.push([start, start + milliseconds]) > COLLECTIONS_MAX) this.#collections.shift();
  }

  #look(due: number): void {
    const now = this.now();
    // Timers that have waited together show one stall.
    const start = Math.max(due, this.#countsFrom);
    const wasDue = due <= this.#lookedAt;
    this.#lookedAt = now;
    if (now - start >= STALL_MILLISECONDS) this.#report(start, now);
    // Short timers that run one after the other can add up to a stall.
    else if (wasDue) return;
    this.#times.clear(now);
    this.#countsFrom = now;
    if (now - this.#cpu.at >= CPU_SAMPLE_MILLISECONDS)
      this.#cpu = { at: now, milliseconds: this.#process.cpuMilliseconds() };
  }

  #report(start: number, end: number): void {
    const milliseconds = end - start;
    // This includes other threads and some time before the stall, so it blames the machine too
    // seldom, and never too often.
    const cpuMilliseconds = this.#process.cpuMilliseconds() - this.#cpu.milliseconds;
    const work = this.#times.largest(end, milliseconds);
    const decide = (): StallKind => {
      if (cpuMilliseconds < milliseconds / 2) return 'no-cpu';
      return this.#collectedBetween(start, end) > milliseconds / 2 ? 'garbage-collection' : work;
    };
    // Node tells of a collection only in the next turn.
    this.soon(() => this.soon(() => this.#onStall(decide(), milliseconds)));
  }

  #collectedBetween(start: number, end: number): number {
    let sum = 0;
    for (const [from, to] of this.#collections) sum += Math.max(0, Math.min(to, end) - Math.max(from, start));
    return sum;
  }
}

/** Adds up the time of each kind of marked work. */
class WorkTimes implements WorkMarks {
  readonly #clock: Clock;
  readonly #process: WatchedProcess;
  readonly #milliseconds = new Map<WorkKind, number>();
  #current: WorkKind = 'other';
  #since = 0;
  #isEndPlanned = false;

  constructor(clock: Clock, watched: WatchedProcess) {
    this.#clock = clock;
    this.#process = watched;
  }

  get current(): WorkKind {
    return this.#current;
  }

  begin(kind: WorkKind): void {
    if (kind === this.#current) return;
    this.#count(this.#clock.now());
    this.#current = kind;
    if (this.#isEndPlanned) return;
    this.#isEndPlanned = true;
    this.#process.afterCallback(this.#end);
  }

  /** The kind that took most of `milliseconds`. Time without a mark counts as `other`. */
  largest(now: number, milliseconds: number): WorkKind {
    this.#count(now);
    const marked = [...this.#milliseconds];
    const unmarked = marked.reduce((left, [, time]) => left - time, milliseconds);
    const [kind = 'other', time = 0] = marked.sort(([, a], [, b]) => b - a)[0] ?? [];
    return time > unmarked ? kind : 'other';
  }

  clear(now: number): void {
    if (this.#milliseconds.size > 0) this.#milliseconds.clear();
    this.#since = now;
  }

  readonly #end = (): void => {
    this.begin('other');
    this.#isEndPlanned = false;
  };

  #count(now: number): void {
    const kind = this.#current;
    if (kind !== 'other')
      this.#milliseconds.set(kind, (this.#milliseconds.get(kind) ?? 0) + now - this.#since);
    this.#since = now;
  }
}
