/**
 * What one reader of a group waits on. The reader calls {@link reset}, reads to the end, and calls
 * {@link changed}. So it also hears of a change that comes during its read.
 */
export class GroupWatch {
  readonly hash: number;
  readonly #signal: AbortSignal;
  readonly #onClose: (() => void)[] = [];
  /** Null: nothing has changed. Otherwise the group has no new message below this offset. */
  #quietUntil: number | null = null;
  #failure: { readonly error: unknown } | null = null;
  #resolve: () => void = () => {};
  readonly #abort = (): void => this.wake(0);

  constructor(hash: number, signal: AbortSignal) {
    this.hash = hash;
    this.#signal = signal;
    signal.addEventListener('abort', this.#abort);
  }

  reset(): void {
    this.#quietUntil = null;
  }

  /**
   * Resolves when the group may have changed since {@link reset}, or the signal aborts. The group
   * has got no message below the offset that it gives. Rejects if nobody can watch the group.
   */
  async changed(): Promise<number> {
    if (this.#quietUntil === null && this.#failure === null && !this.#signal.aborted) {
      await new Promise<void>((resolve) => {
        this.#resolve = resolve;
      });
    }
    if (this.#failure !== null) throw this.#failure.error;
    return this.#quietUntil ?? 0;
  }

  wake(quietUntil: number): void {
    this.#quietUntil = Math.min(this.#quietUntil ?? quietUntil, quietUntil);
    this.#resolve();
  }

  fail(error: unknown): void {
    this.#failure = { error };
    this.#resolve();
  }

  onClose(leave: () => void): void {
    this.#onClose.push(leave);
  }

  close(): void {
    this.#signal.removeEventListener('abort', this.#abort);
    for (const leave of this.#onClose.splice(0)) leave();
  }
}

/** Watches by the hashes of their groups. A watch leaves when it is closed. */
export class WatchTable {
  readonly #byHash = new Map<number, Set<GroupWatch>>();

  get isEmpty(): boolean {
    return this.#byHash.size === 0;
  }

  /** The number of different hashes. */
  get size(): number {
    return this.#byHash.size;
  }

  has(hash: number): boolean {
    return this.#byHash.has(hash);
  }

  hashes(): number[] {
    return [...this.#byHash.keys()];
  }

  all(): GroupWatch[] {
    return [...this.#byHash.values()].flatMap((watches) => [...watches]);
  }

  add(watch: GroupWatch): void {
    const watches = this.#byHash.get(watch.hash) ?? new Set();
    this.#byHash.set(watch.hash, watches.add(watch));
    watch.onClose(() => {
      watches.delete(watch);
      if (watches.size === 0) this.#byHash.delete(watch.hash);
    });
  }

  wake(hash: number, quietUntil: number): void {
    for (const watch of this.#byHash.get(hash) ?? []) watch.wake(quietUntil);
  }
}
