import type { Scheduler } from '../simulation/scheduler.ts';

/** Without faults, every node and client learns of a change within this time. */
const LEARN_MILLISECONDS = 1_000;
/** After a fault ends, nodes may need this long to elect leaders and catch up. */
const RECOVER_MILLISECONDS = 2_500;

/** Tells how far nodes and clients can lag behind the truth. Checkers allow for that lag only. */
export class Knowledge {
  readonly #scheduler: Scheduler;
  #troubleFrom = 0;
  #troubleUntil = Number.NEGATIVE_INFINITY;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  get now(): number {
    return this.#scheduler.now;
  }

  /** Everybody knows all that happened before this time. */
  get horizon(): number {
    return (this.now > this.#troubleUntil ? this.now : this.#troubleFrom) - LEARN_MILLISECONDS;
  }

  /** A node is down, frozen or cut off for this long. */
  trouble(milliseconds: number): void {
    if (this.now > this.#troubleUntil) this.#troubleFrom = this.now;
    this.#troubleUntil = Math.max(this.#troubleUntil, this.now + milliseconds + RECOVER_MILLISECONDS);
  }
}

/** A time in which a command may be in force. `until` is infinite while its end is not known. */
export interface Period {
  readonly from: number;
  until: number;
}
