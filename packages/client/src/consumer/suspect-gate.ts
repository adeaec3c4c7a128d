import { SUSPECT_ROOM } from '@seriatim/protocol';
import type { DeliveredRun, Delivery } from './delivery.ts';
import type { Intake } from './intake.ts';
import type { Lease } from './lease.ts';

/** A suspect that has waited this long is given back, because another consumer may have room. */
const WAITING_MILLISECONDS_MAX = 5_000;

/** A suspect is one run with one message. */
interface Suspect {
  readonly delivery: Delivery;
  readonly run: DeliveredRun;
  /** The first look at it, in monotonic milliseconds. */
  waitsSince?: number;
}

/**
 * Hands suspects to the application, over all partitions. A suspect is a message that may have
 * killed the consumer that had it before. Its broker gives it a weight. The lightest go first, as
 * many at once as fit into the room. Each is taken only after its broker has noted that its
 * handling begins. So if this process dies, the broker knows which ones it was handling. Everything
 * else flows beside them.
 */
export class SuspectGate {
  /** `clear` ends the suspicion without a trial, so a crash counts no failure. */
  policy: 'try' | 'clear' = 'try';
  readonly #intake: Intake;
  /** Suspects whose trial has not begun, the lightest first. */
  readonly #queue: Suspect[] = [];
  /** Suspects that the application has not got yet, by their lease. */
  readonly #kept = new Map<Lease, Suspect>();
  #room = SUSPECT_ROOM;

  constructor(intake: Intake) {
    this.#intake = intake;
  }

  /** Adds messages that arrived. */
  add(delivery: Delivery): void {
    if (delivery.suspectWeight === 0) {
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
    const suspect: Suspect = { delivery, run };
    this.#kept.set(run.lease, suspect);
    const place = this.#queue.findLastIndex((one) => one.delivery.suspectWeight <= delivery.suspectWeight);
    this.#queue.splice(place + 1, 0, suspect);
    this.#next();
    if (run.lease.trial !== null) return;
    // The wait can be long while handlers are free, so it must not use up their credit.
    run.lease.awaitsRoom = true;
    run.lease.freeMessageCredit();
  }

  /** Call this regularly. It ends long waits, and returns the credit of leases that have ended. */
  look(now: number): void {
    for (const suspect of this.#queue.splice(0)) {
      suspect.waitsSince ??= now;
      if (now - suspect.waitsSince >= WAITING_MILLISECONDS_MAX) suspect.run.lease.release();
      if (!this.#dropIfOver(suspect)) this.#queue.push(suspect);
    }
  }

  #next(): void {
    while (!this.#intake.over) {
      const [first] = this.#queue;
      if (first === undefined || first.delivery.suspectWeight > this.#room) return;
      this.#queue.shift();
      if (!this.#dropIfOver(first)) this.#try(first.run.lease, first.delivery.suspectWeight);
    }
  }

  /** True if a waiting suspect needs no trial any more. */
  #dropIfOver({ run }: Suspect): boolean {
    if (run.left === 0) this.#drop(run.lease);
    return !this.#kept.has(run.lease);
  }

  #try(lease: Lease, weight: number): void {
    this.#room -= weight;
    lease.begin({
      begun: () => this.#give(lease),
      over: () => {
        this.#drop(lease);
        this.#room += weight;
        this.#next();
      },
    });
  }

  #give(lease: Lease): void {
    const suspect = this.#kept.get(lease);
    if (suspect === undefined) return;
    this.#kept.delete(lease);
    lease.awaitsRoom = false;
    this.#intake.putFirst(suspect.delivery);
  }

  /** Drops a suspect whose lease ended before the application got it, and returns its credit. */
  #drop(lease: Lease): void {
    this.#kept.get(lease)?.run.take(this.#intake.takenAt);
    this.#kept.delete(lease);
  }
}
