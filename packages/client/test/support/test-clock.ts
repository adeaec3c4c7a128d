import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import type { ClientClock } from '../../src/contracts/ports.ts';

/** Virtual time with seeded chance: hours pass in milliseconds, the same way each time. */
export class TestClock extends ManualClock implements ClientClock {
  #state: number;

  constructor(seed = 1) {
    super();
    this.#state = seed >>> 0;
  }

  random(): number {
    // mulberry32's mixing, good enough to spread faults
    this.#state = (this.#state + 0x6d2b79f5) >>> 0;
    let mixed = this.#state;
    mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296;
  }

  schedule(milliseconds: number, task: () => void): () => void {
    return this.after(milliseconds, task);
  }

  sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => this.schedule(milliseconds, resolve));
  }

  /** Time passes without anything being done in it, as in a process that is stopped. */
  standStill(milliseconds: number): void {
    this.time += milliseconds;
  }

  /** Lets time pass until `promise` settles; fails after `limit` virtual milliseconds. */
  async until<T>(promise: Promise<T>, limit = 600_000): Promise<T> {
    let settled = false;
    const watched = promise.finally(() => {
      settled = true;
    });
    watched.catch(() => {});
    const end = this.time + limit;
    for (;;) {
      await this.#settleMicrotasks();
      if (settled) return watched;
      if (this.time > end) throw new Error(`not settled within ${limit} virtual ms`);
      if (!this.step()) throw new Error('nothing is scheduled and the promise is not settled');
    }
  }

  /** Lets that much time pass. */
  override async pass(milliseconds: number): Promise<void> {
    await this.until(this.sleep(milliseconds));
  }

  async #settleMicrotasks(): Promise<void> {
    for (let round = 0; round < 25; round++) await Promise.resolve();
  }
}
