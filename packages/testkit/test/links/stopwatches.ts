import type { Scheduler } from '../../src/simulation/scheduler.ts';

/** Measures how long each kind of work takes at most, in virtual time. */
export class Stopwatches {
  readonly #scheduler: Scheduler;
  readonly #running = new Map<string, { readonly kind: string; readonly since: number }>();
  #longest: Record<string, number> = {};

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  start(kind: string, name: string): void {
    this.#running.set(`${kind} ${name}`, { kind, since: this.#scheduler.now });
  }

  /** Only the first call for a name counts. */
  stop(kind: string, name: string): void {
    const watch = this.#running.get(`${kind} ${name}`);
    this.#running.delete(`${kind} ${name}`);
    if (watch !== undefined) this.#note(kind, Math.round(this.#scheduler.now - watch.since));
  }

  /** The longest milliseconds of each kind since the last call. Unfinished work is Infinity. */
  take(): Record<string, number> {
    for (const { kind } of this.#running.values()) this.#note(kind, Number.POSITIVE_INFINITY);
    this.#running.clear();
    const longest = this.#longest;
    this.#longest = {};
    return longest;
  }

  #note(kind: string, milliseconds: number): void {
    this.#longest[kind] = Math.max(this.#longest[kind] ?? 0, milliseconds);
  }
}
