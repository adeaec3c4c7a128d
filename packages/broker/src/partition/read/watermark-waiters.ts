import { RefusalError } from '@seriatim/protocol';

interface Waiter {
  readonly offset: number;
  readonly wake: () => void;
}

/**
 * Readers that wait for new records. Most of them wait at the end of the log, so new records wake
 * nearly all. A plain set is enough for that.
 */
export class WatermarkWaiters {
  readonly #waiters = new Set<Waiter>();
  readonly #max: number;

  constructor(max: number) {
    this.#max = max;
  }

  /**
   * Resolves when woken with a high watermark above `offset`, or when `signal` aborts. Rejects with
   * OVERLOADED at the limit.
   */
  wait(offset: number, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return Promise.resolve();
    if (this.#waiters.size >= this.#max) {
      const message = `${this.#waiters.size} readers wait at this partition, the limit is ${this.#max}; try later`;
      return Promise.reject(new RefusalError('OVERLOADED', message));
    }
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#waiters.delete(waiter);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      const waiter: Waiter = { offset, wake };
      this.#waiters.add(waiter);
      signal.addEventListener('abort', wake, { once: true });
    });
  }

  advanced(highWatermark: number): void {
    for (const waiter of this.#waiters) if (highWatermark > waiter.offset) waiter.wake();
  }

  wakeAll(): void {
    this.advanced(Number.POSITIVE_INFINITY);
  }
}
