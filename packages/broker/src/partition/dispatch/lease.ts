import type { Clock } from '@seriatim/multiraft';
import type { ResumedLease } from '../../contracts/consume.ts';
import type { ActiveGroup } from './active-group.ts';
import type { LeaseHolder } from './lease-holder.ts';

/** A consumer's temporary exclusive right to a group. It holds all state that ends with it. */
export class Lease {
  readonly group: ActiveGroup;
  /** Who may settle. */
  readonly holder: LeaseHolder;
  /** Counter of its token. */
  readonly counter: number;
  /** Milliseconds since 1970 at which it began. */
  readonly since: number;
  /** Monotonic milliseconds at which it ends by itself. */
  deadline = 0;
  /** Monotonic milliseconds at which it began, or its holder last acknowledged a message. */
  progressAt: number;
  /** Neighbours among the leases of the usual length; null at the ends. */
  before: Lease | null = null;
  after: Lease | null = null;
  /**
   * `given`: the group is a suspect, and the holder has only its head. `begun`: the holder is also
   * known to handle it.
   */
  suspect: 'no' | 'given' | 'begun' = 'no';
  /** An operator paused the group: the holder settles what it has and is given no more. */
  paused = false;
  /**
   * Last sequence that the consumer had when it resumed. Messages up to it are in flight as soon as
   * they are found.
   */
  resumedTo = 0;
  /** What the holder named when it resumed; null: it did not. */
  resumed: ResumedLease | null = null;

  constructor(group: ActiveGroup, holder: LeaseHolder, counter: number, clock: Clock) {
    this.group = group;
    this.holder = holder;
    this.counter = counter;
    this.since = clock.wallTime();
    this.progressAt = clock.now();
  }

  /** The holder's stream broke: its session may resume the lease. */
  get waiting(): boolean {
    return this.holder.left;
  }
}

/**
 * Leases by the time when they end. Leases of the usual length are in a list in order of their
 * ends, because renewing one moves it to the back. Leases with another length are in a set, and
 * each look-up walks it.
 */
export class LeaseDeadlines {
  #first: Lease | null = null;
  #last: Lease | null = null;
  readonly #extended = new Set<Lease>();

  /** Adds or renews a lease. `usual`: it has the subscription's usual length. */
  renew(lease: Lease, deadline: number, usual: boolean): void {
    this.remove(lease);
    lease.deadline = deadline;
    if (!usual || (this.#last !== null && this.#last.deadline > deadline)) {
      this.#extended.add(lease);
      return;
    }
    lease.before = this.#last;
    if (this.#last === null) this.#first = lease;
    else this.#last.after = lease;
    this.#last = lease;
  }

  /** Removes a lease. Does nothing if it is not here. */
  remove(lease: Lease): void {
    if (this.#extended.size > 0 && this.#extended.delete(lease)) return;
    if (lease.before === null && this.#first !== lease) return;
    if (lease.before === null) this.#first = lease.after;
    else lease.before.after = lease.after;
    if (lease.after === null) this.#last = lease.before;
    else lease.after.before = lease.before;
    lease.before = null;
    lease.after = null;
  }

  /** When the next one ends; Infinity: there is none. */
  get nextDeadline(): number {
    let next = this.#first?.deadline ?? Number.POSITIVE_INFINITY;
    for (const lease of this.#extended) next = Math.min(next, lease.deadline);
    return next;
  }

  /** Removes and returns the leases that have ended. */
  takeDue(now: number): readonly Lease[] {
    const due: Lease[] = [];
    while (this.#first !== null && this.#first.deadline <= now) {
      due.push(this.#first);
      this.remove(this.#first);
    }
    for (const lease of this.#extended) if (lease.deadline <= now) due.push(lease);
    for (const lease of due) this.#extended.delete(lease);
    return due;
  }
}
