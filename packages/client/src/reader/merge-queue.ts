/**
 * A queue with many writers and one reader. A writer waits until its item was taken, so each has at
 * most one item in the queue.
 */
export class MergeQueue<T> {
  readonly #items: { readonly item: T; readonly taken: () => void }[] = [];
  #reader: (() => void) | null = null;
  #closed = false;

  /** Resolves when the item was taken, or the queue is closed. */
  put(item: T): Promise<void> {
    if (this.#closed) return Promise.resolve();
    return new Promise((resolve) => {
      this.#items.push({ item, taken: resolve });
      this.#wake();
    });
  }

  /** Takes the next item, or waits for one. */
  async take(): Promise<T> {
    for (;;) {
      const entry = this.#items.shift();
      if (entry !== undefined) {
        entry.taken();
        return entry.item;
      }
      await new Promise<void>((resolve) => {
        this.#reader = resolve;
      });
    }
  }

  /** Releases all writers. */
  close(): void {
    this.#closed = true;
    for (const { taken } of this.#items.splice(0)) taken();
  }

  #wake(): void {
    const reader = this.#reader;
    this.#reader = null;
    reader?.();
  }
}
