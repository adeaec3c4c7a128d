/** Counts the bytes of all shards that are in memory until a segment file takes them. */
export class WriteBacklog {
  readonly #bytesMax: number;
  #bytes = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  add(bytes: number): void {
    this.#bytes += bytes;
  }

  written(bytes: number): void {
    this.#bytes -= bytes;
    if (this.#bytes <= this.#bytesMax) for (const resolve of this.#waiting.splice(0)) resolve();
  }

  /** Resolves when the backlog is within its limit again. Null if it is now. */
  untilSpace(): Promise<void> | null {
    return this.#bytes <= this.#bytesMax ? null : new Promise((resolve) => this.#waiting.push(resolve));
  }
}
