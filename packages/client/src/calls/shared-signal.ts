const sharedSignals = new WeakMap<AbortSignal, SharedSignal>();

/**
 * Stands for a caller's AbortSignal, and gives it one listener for any number of calls. A server
 * may pass one signal to thousands of calls. Node warns at 11 listeners, and searches them all.
 */
export class SharedSignal {
  readonly #signal: AbortSignal;
  readonly #listeners = new Set<() => void>();
  readonly #tell = (): void => {
    for (const listener of [...this.#listeners]) listener();
  };

  private constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  static of(signal: AbortSignal): SharedSignal {
    let shared = sharedSignals.get(signal);
    if (shared === undefined) {
      shared = new SharedSignal(signal);
      sharedSignals.set(signal, shared);
    }
    return shared;
  }

  get aborted(): boolean {
    return this.#signal.aborted;
  }

  get reason(): unknown {
    return this.#signal.reason;
  }

  addEventListener(type: 'abort', listener: () => void): void {
    if (this.#listeners.size === 0) this.#signal.addEventListener(type, this.#tell);
    this.#listeners.add(listener);
  }

  removeEventListener(type: 'abort', listener: () => void): void {
    this.#listeners.delete(listener);
    if (this.#listeners.size === 0) this.#signal.removeEventListener(type, this.#tell);
  }
}
