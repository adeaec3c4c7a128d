import { SETTLEMENT_KIND_RELEASE } from '@seriatim/protocol';
import type { ClientClock } from '../contracts/ports.ts';
import type { Delivery } from './delivery.ts';
import type { Intake } from './intake.ts';
import type { Lease } from './lease.ts';

/** Maximum number of suspects that are tried together. */
const TOGETHER_MAX = 32;
/** Attempt of a suspect without a failure. An ordinary new message has attempt 1. */
const FIRST_TRIAL = 2;
/**
 * After trials together, a trial alone waits this long for more such suspects. They come in
 * portions of the credit, and each portion would otherwise wait for a trial that may hang.
 */
const PAUSE_MILLISECONDS = 250;

/**
 * Hands suspects to the application, over all partitions. A suspect is a message that may have
 * killed the consumer that had it before. Each is taken only after its broker has noted that its
 * handling begins. So if this process dies, the broker knows which ones it was handling. Suspects
 * are tried together the first time, or if their broker says so. The others are tried alone.
 * Trials together go first, but a suspect that then fails or is postponed waits for the next trial
 * alone. Everything else flows beside them.
 */
export class SuspectGate {
  /** `clear` ends the suspicion without a trial, so a crash counts no failure. */
  policy: 'try' | 'clear' = 'try';
  readonly #intake: Intake;
  readonly #clock: Pick<ClientClock, 'schedule'>;
  /** Suspects that are tried together, before the next trial alone. */
  readonly #first: Delivery[] = [];
  /** Suspects that are tried alone. */
  readonly #again: Delivery[] = [];
  /** The groups that went ahead of `#again` and failed or were postponed, by their lease's key. */
  readonly #passed = new Set<string>();
  /** Suspects of those groups. They can keep coming, so they wait for the next trial alone. */
  readonly #returned: Delivery[] = [];
  /** Suspects that the application has not got yet, by their lease. */
  readonly #kept = new Map<Lease, Delivery>();
  #trials = 0;
  /** True while a suspect is tried alone, because it has failed before. */
  #alone = false;
  /** Set during the pause before a trial alone. */
  #cancelPause: (() => void) | null = null;

  constructor(intake: Intake, clock: Pick<ClientClock, 'schedule'>) {
    this.#intake = intake;
    this.#clock = clock;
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
    if (!delivery.suspect) {
      // A new leader may not know of the suspect, and may send later messages of its group. They
      // must not overtake it.
      if (this.#kept.size > 0) for (const { lease } of delivery.runs) this.#give(lease);
      this.#intake.put(delivery);
      return;
    }
    const [run] = delivery.runs;
    if (run === undefined) return;
    if (this.policy === 'clear') {
      run.take(this.#intake.takenAt)?.postpone(1, '', { keepFailures: false });
      return;
    }
    this.#kept.set(run.lease, delivery);
    if (!delivery.together && run.attempt > FIRST_TRIAL) this.#lineUp(this.#again, delivery, run.lease);
    else if (this.#passed.has(run.lease.key)) this.#lineUp(this.#returned, delivery, run.lease);
    else this.#first.push(delivery);
    this.#next();
  }

  /** Call this regularly, because the lease of a waiting suspect can end unnoticed. */
  look(): void {
    if (this.#returned.length > 0) this.#next();
  }

  stop(): void {
    this.#cancelPause?.();
  }

  /** The wait can be long while handlers are free, so it must not use up their credit. */
  #lineUp(line: Delivery[], delivery: Delivery, lease: Lease): void {
    lease.isLinedUp = true;
    lease.freeMessageCredit();
    this.#dropEnded(line);
    line.push(delivery);
  }

  /** A suspect whose lease has ended comes again, and its earlier copies would add up. */
  #dropEnded(line: Delivery[]): void {
    for (const waiting of line.splice(0)) {
      const [run] = waiting.runs;
      if (run?.left === 0) this.#drop(run.lease);
      else line.push(waiting);
    }
  }

  #next(): void {
    this.#dropEnded(this.#again);
    while (!this.#intake.over) {
      if (this.#again.length === 0) this.#admitReturned();
      const first = !this.#alone && this.#trials < TOGETHER_MAX ? this.#first.shift() : undefined;
      const mayTryAlone = this.#trials === 0 && this.#cancelPause === null;
      const delivery = first ?? (mayTryAlone ? this.#again.shift() : undefined);
      if (delivery === undefined) return;
      this.#try(delivery, first === undefined);
    }
  }

  #admitReturned(): void {
    this.#passed.clear();
    for (const delivery of this.#returned.splice(0)) this.#first.push(delivery);
  }

  /** A trial together has ended while another suspect waits to be tried alone. */
  #notePassed({ failure, key }: Lease): void {
    // It was not tried. A remote worker can give it back again and again, so no pause follows.
    if (failure?.kind === SETTLEMENT_KIND_RELEASE) return;
    if (failure !== null) this.#passed.add(key);
    this.#cancelPause?.();
    const end = (): void => {
      this.#cancelPause = null;
      this.#next();
    };
    this.#cancelPause = this.#clock.schedule(PAUSE_MILLISECONDS, end, 'pause');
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
        if (alone) this.#admitReturned();
        else if (this.#again.length > 0 && !this.#intake.over) this.#notePassed(lease);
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
