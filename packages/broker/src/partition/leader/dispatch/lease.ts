import type { ResumedLease } from '../../../contracts/consume.ts';
import type { FiredTimer } from '../../../contracts/timers.ts';
import type { Time } from '../../../runtime/time.ts';
import type { ActiveGroup } from './active-group.ts';
import type { LeaseHolder } from './lease-holder.ts';

/** A consumer's temporary exclusive right to a group, with all state that ends with the lease. */
export class Lease {
  readonly group: ActiveGroup;
  readonly holder: LeaseHolder;
  /** The second part of the lease's token. The first part is the dispatcher's token epoch. */
  readonly counter: number;
  /** When the lease began, in milliseconds since 1970. */
  readonly since: number;
  /** When the lease expires, in monotonic milliseconds. */
  deadline = 0;
  /** When the lease or its trial began, or its last acknowledgement came; monotonic milliseconds. */
  progressAt: number;
  /** The previous lease in the list of LeaseDeadlines. `after` is the next lease. */
  before: Lease | null = null;
  after: Lease | null = null;
  /** `given`: the head is a suspect, and is delivered alone. `begun`: its handler has started. */
  suspect: 'no' | 'given' | 'begun' = 'no';
  /** How much of its holder's room for suspects the head takes. */
  suspectWeight = 0;
  /** When the head, which comes alone, was first postponed; milliseconds of `delayTime`. */
  aloneSince: number | null = null;
  /** For the lease of a due retry: the sequence that was settled at its start. */
  retriesAfter: number | null = null;
  /** True if the group is paused. The holder can settle its messages, but gets no more. */
  paused = false;
  /**
   * True if an operator asked for a retry during this attempt at the head. If the attempt fails,
   * that does not count, and the next one comes at once.
   */
  precedesRetry = false;
  /**
   * The last sequence that the consumer had when it resumed. Messages up to this sequence are not
   * delivered again: they count as in flight as soon as they are read.
   */
  resumedTo = 0;
  /** What the holder sent to resume the lease. Null if the lease was not resumed. */
  resumed: ResumedLease | null = null;
  /**
   * The fired timer that the holder got ahead of its place. The group's first unsettled message
   * stands for it in flight, but was not sent, and is not settled with it.
   */
  ahead: FiredTimer | null = null;

  constructor(group: ActiveGroup, holder: LeaseHolder, counter: number, clock: Time) {
    this.group = group;
    this.holder = holder;
    this.counter = counter;
    this.since = clock.wallTime();
    this.progressAt = clock.now();
  }

  /** True if the holder has left, for example with a broken stream, and might resume the lease. */
  get waiting(): boolean {
    return this.holder.left;
  }

  /** True if the head is a suspect that no handler of its holder has got yet. */
  get awaitsTrial(): boolean {
    return this.suspect === 'given' && this.holder.identity.announces;
  }
}

/**
 * With steps, only the lease of a timer ahead of its place has an odd counter. So each later leader
 * knows that it can't be resumed: its holder has none of the messages before that sequence.
 */
export const isAheadCounter = (counter: number): boolean => counter % 2 === 1;

/**
 * Orders leases by their deadline. Leases of the usual length are in a linked list, which stays
 * sorted because a renewed lease goes to the end. The other leases are in an unsorted set, and each
 * look-up examines the whole set.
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

  /** The earliest deadline, or Infinity if there is no lease. */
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
