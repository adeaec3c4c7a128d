/** Measures how long each kind of work takes at most. */
export class Stopwatches {
  readonly #now: () => number;
  readonly #running = new Map<string, { readonly kind: string; readonly since: number }>();
  #longest: Record<string, number> = {};

  /** `now` gives milliseconds. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** The work that has not ended, each as its kind and its name. */
  get unfinished(): string[] {
    return [...this.#running.keys()];
  }

  /** Counts from now, or from the moment at which the work is due. */
  start(kind: string, name: string, dueMilliseconds = 0): void {
    this.#running.set(`${kind} ${name}`, { kind, since: this.#now() + dueMilliseconds });
  }

  /** Only the first call for a name counts. */
  stop(kind: string, name: string): void {
    const watch = this.#running.get(`${kind} ${name}`);
    this.#running.delete(`${kind} ${name}`);
    if (watch !== undefined) this.#note(kind, Math.round(this.#now() - watch.since));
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
