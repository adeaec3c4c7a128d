import type { Clock } from '@seriatim/multiraft';
import { before } from '../../../runtime/deadline.ts';

const SWEEP_SLACK_MILLISECONDS = 1;
const SWEEP_DELAY_MILLISECONDS_MAX = 60_000;

/** A write whose caller waits for the outcome of an entry. */
export interface OpenWrite {
  /** Monotonic milliseconds. */
  readonly deadline: number;
  /** The bytes of memory that it takes until it is answered. */
  readonly charge: number;
  /** Answers without the outcome. */
  giveUp(code: 'NOT_COMMITTED' | 'SHUTTING_DOWN', message: string): void;
}

/**
 * Ends the waits of callers at their deadlines. These waits outlive the term that has proposed
 * their entries: the next leader can still commit those, and the callers then get the outcome.
 */
export class OpenAnswers {
  readonly #clock: Clock;
  readonly #writes = new Set<OpenWrite>();
  #bytes = 0;
  #sweepAt = Number.POSITIVE_INFINITY;
  #cancelSweep: () => void = () => {};
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The sum of the charges. */
  get bytes(): number {
    return this.#bytes;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The outcome of `answer`, or `late()` thrown at `deadline`. */
  by<T>(deadline: number, answer: Promise<T>, late: () => Error): Promise<T> {
    return before(this.#clock, deadline, answer, late);
  }

  /** Gives the write up at its deadline, or when the partition closes. */
  add(write: OpenWrite): void {
    this.#writes.add(write);
    this.#bytes += write.charge;
    this.#sweepBy(write.deadline);
  }

  /** Call it when the write is answered. Returns false if it was removed before. */
  remove(write: OpenWrite): boolean {
    if (!this.#writes.delete(write)) return false;
    this.#bytes -= write.charge;
    return true;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelSweep();
    for (const write of [...this.#writes]) write.giveUp('SHUTTING_DOWN', 'this node closed the partition');
  }

  /**
   * Makes sure that a sweep runs at `time` or before. One timer serves all writes, because most
   * never need it.
   */
  #sweepBy(time: number): void {
    if (time >= this.#sweepAt) return;
    this.#cancelSweep();
    this.#sweepAt = time;
    // A timer can't take more than 2^31 milliseconds. If it fires too early, the sweep sets it
    // again.
    const delay = Math.min(Math.max(0, time - this.#clock.now()), SWEEP_DELAY_MILLISECONDS_MAX);
    this.#cancelSweep = this.#clock.after(delay, () => this.#sweep());
  }

  #sweep(): void {
    const now = this.#clock.now();
    this.#sweepAt = Number.POSITIVE_INFINITY;
    let next = Number.POSITIVE_INFINITY;
    for (const write of [...this.#writes]) {
      // A timer may fire a fraction of a millisecond early. A write that is due within this
      // fraction is due now. Otherwise the next timer would have no delay.
      if (write.deadline - now >= SWEEP_SLACK_MILLISECONDS) next = Math.min(next, write.deadline);
      else write.giveUp('NOT_COMMITTED', 'the deadline passed before a majority had stored the entry');
    }
    if (next < Number.POSITIVE_INFINITY) this.#sweepBy(next);
  }
}
