/**
 * Lists the parts that were started, and stops them in reverse order. If one fails to stop, the
 * others still stop.
 */
export class StopList {
  readonly #parts: { readonly name: string; readonly stop: () => Promise<unknown> | unknown }[] = [];
  readonly #onFailure: (name: string, error: unknown) => void;
  #stopping: Promise<void> | null = null;

  constructor(onFailure: (name: string, error: unknown) => void) {
    this.#onFailure = onFailure;
  }

  /** To be called when a part was started. */
  add(name: string, stop: () => Promise<unknown> | unknown): void {
    this.#parts.push({ name, stop });
  }

  /** Stops what was added and not yet stopped, the last first. */
  stop(): Promise<void> {
    this.#stopping ??= this.#run();
    return this.#stopping;
  }

  async #run(): Promise<void> {
    for (let part = this.#parts.pop(); part !== undefined; part = this.#parts.pop()) {
      try {
        await part.stop();
      } catch (error) {
        this.#onFailure(part.name, error);
      }
    }
  }
}
