import type { Delivery } from './delivery.ts';
import type { Intake } from './intake.ts';
import type { Lease } from './lease.ts';

/** Maximum number of suspects that are tried together. */
const TOGETHER_MAX = 32;
/** Attempt of a suspect without a failure. An ordinary new message has attempt 1. */
const FIRST_TRIAL = 2;

/**
 * Hands suspects to the application, over all partitions. A suspect is a message that may have
 * killed the consumer that had it before. Each is taken only after its broker has noted that its
 * handling begins. So if this process dies, the broker knows which ones it was handling. Suspects
 * are tried together the first time, or if their broker says so. The others are tried alone.
 * Everything else flows beside them.
 */
export class SuspectGate {
  /** `pass` skips the trial, so a crash counts no failure. `clear` also ends the suspicion. */
  policy: 'try' | 'pass' | 'clear' = 'try';
  readonly #intake: Intake;
  /** Suspects that are tried together, before the next trial alone. */
  readonly #first: Delivery[] = [];
  /** Suspects that are tried alone. */
  readonly #again: Delivery[] = [];
  /** Suspects that join `#first` after the next trial alone, because they can keep coming. */
  readonly #together: Delivery[] = [];
  /** Suspects that the application has not got yet, by their lease. */
  readonly #kept = new Map<Lease, Delivery>();
  #trials = 0;
  /** True while a suspect is tried alone, because it has failed before. */
  #alone = false;

  constructor(intake: Intake) {
    this.#intake = intake;
  }

  /** True while it tries a suspect that has failed before. */
  get triesAlone(): boolean {
    return this.#alone;
  }

  /** True while it tries any suspect. */
  get tries(): boolean {
    return this.#trials > 0;
  }

  /** Adds messages that arrived. A suspect is one run with one message. */
  add(delivery: Delivery): void {
    if (!delivery.suspect || this.policy === 'pass') {
      // A new leader may not know of the suspect, and may send later messages of its group. They
      // must not overtake it.
      if (this.#kept.size > 0) for (const { lease } of delivery.runs) this.#give(lease);
      this.#intake.put(delivery);
      return;
    }
    const [run] = delivery.runs;
    if (run === undefined) return;
    if (this.policy === 'clear') {
      run.take(this.#intake.takenAt)?.postpone(1);
      return;
    }
    this.#kept.set(run.lease, delivery);
    if (delivery.together || run.attempt <= FIRST_TRIAL) this.#together.push(delivery);
    else this.#lineUp(delivery, run.lease);
    this.#next();
  }

  /** The line can be long while handlers are free, so it must not use up their credit. */
  #lineUp(delivery: Delivery, lease: Lease): void {
    lease.isLinedUp = true;
    lease.freeMessageCredit();
    // A suspect whose lease has ended comes again, and its earlier copies would add up.
    for (const waiting of this.#again.splice(0)) {
      const [run] = waiting.runs;
      if (run?.left === 0) this.#drop(run.lease);
      else this.#again.push(waiting);
    }
    this.#again.push(delivery);
  }

  #next(): void {
    while (!this.#intake.over) {
      if (this.#again.length === 0) this.#admitTogether();
      const first = !this.#alone && this.#trials < TOGETHER_MAX ? this.#first.shift() : undefined;
      const delivery = first ?? (this.#trials === 0 ? this.#again.shift() : undefined);
      if (delivery === undefined) return;
      this.#try(delivery, first === undefined);
    }
  }

  #admitTogether(): void {
    for (const delivery of this.#together.splice(0)) this.#first.push(delivery);
  }

  #try(delivery: Delivery, alone: boolean): void {
    const [run] = delivery.runs;
    if (run === undefined || this.#kept.get(run.lease) !== delivery) return;
    const { lease } = run;
    if (run.left === 0) {
      this.#drop(lease);
      return;
    }
    this.#trials++;
    this.#alone = alone;
    lease.begin({
      begun: () => this.#give(lease),
      over: () => {
        this.#drop(lease);
        this.#trials--;
        this.#alone = false;
        if (alone) this.#admitTogether();
        this.#next();
      },
    });
  }

  #give(lease: Lease): void {
    const delivery = this.#kept.get(lease);
    if (delivery === undefined) return;
    this.#kept.delete(lease);
    lease.isLinedUp = false;
    this.#intake.putFirst(delivery);
  }

  /** Drops a suspect whose lease ended before the application got it, and returns its credit. */
  #drop(lease: Lease): void {
    const delivery = this.#kept.get(lease);
    this.#kept.delete(lease);
    for (const run of delivery?.runs ?? []) run.take(this.#intake.takenAt);
  }
}
