import type { Clock } from './ports.ts';

/** An idle throttle saves up credit for at most this time. */
const BURST_MILLISECONDS = 100;

interface Waiter {
  readonly bytes: number;
  readonly run: () => void;
}

/**
 * A token bucket that serves its callers in the order of their arrival. A caller may overdraw it,
 * so that any size passes. The next caller then waits until the debt is paid.
 */
export class Throttle {
  readonly #clock: Clock;
  readonly #bytesPerMillisecond: number;
  /** At most one for each shard and each image transfer. */
  readonly #waiters = new Set<Waiter>();
  #balance = 0;
  #refilledAt: number;

  constructor(clock: Clock, bytesPerSecondMax: number) {
    this.#clock = clock;
    this.#bytesPerMillisecond = bytesPerSecondMax / 1_000;
    this.#refilledAt = clock.now();
  }

  /** Calls `run` when `bytes` may be sent, perhaps at once. The returned function cancels. */
  take(bytes: number, run: () => void): () => void {
    const waiter = { bytes, run };
    this.#waiters.add(waiter);
    this.serve();
    return () => this.#waiters.delete(waiter);
  }

  /** Returns bytes that were taken and not sent. Negative: more was sent than taken. */
  refund(bytes: number): void {
    this.#balance += bytes;
    this.serve();
  }

  /** Runs the callers whose time has come. The owner calls this regularly. */
  serve(): void {
    const now = this.#clock.now();
    const earned = (now - this.#refilledAt) * this.#bytesPerMillisecond;
    this.#balance = Math.min(this.#balance + earned, BURST_MILLISECONDS * this.#bytesPerMillisecond);
    this.#refilledAt = now;
    for (const waiter of this.#waiters) {
      if (this.#balance < 0) return;
      this.#waiters.delete(waiter);
      this.#balance -= waiter.bytes;
      waiter.run();
    }
  }
}
