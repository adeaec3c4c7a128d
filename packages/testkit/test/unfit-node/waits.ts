import type { Scheduler } from '../../src/simulation/scheduler.ts';

/** Measures the longest wait of each kind, in virtual milliseconds. */
export class Waits {
  readonly failures: string[] = [];
  readonly #scheduler: Scheduler;
  readonly #longest = new Map<string, number>();
  readonly #open = new Map<string, { readonly kind: string; readonly since: number }>();
  #calls = 0;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** Includes the waits that have not ended. */
  get longest(): Record<string, number> {
    for (const { kind, since } of this.#open.values()) this.#note(kind, since);
    return Object.fromEntries(this.#longest);
  }

  /** Something is due in `milliseconds`. */
  begin(kind: string, id: string, milliseconds = 0): void {
    this.#open.set(`${kind} ${id}`, { kind, since: this.#scheduler.now + milliseconds });
  }

  /** Only the first end of a wait counts. */
  end(kind: string, id: string): void {
    const wait = this.#open.get(`${kind} ${id}`);
    this.#open.delete(`${kind} ${id}`);
    if (wait !== undefined) this.#note(kind, wait.since);
  }

  /** Measures a call, which must succeed. Never rejects. */
  async call(kind: string, call: Promise<unknown>): Promise<void> {
    const id = `${this.#calls++}`;
    this.begin(kind, id);
    await call.catch((error: unknown) => this.failures.push(`${kind}: ${error}`));
    this.end(kind, id);
  }

  #note(kind: string, since: number): void {
    this.#longest.set(kind, Math.max(this.#longest.get(kind) ?? 0, Math.round(this.#scheduler.now - since)));
  }
}
