import type { ConsumerConfig } from './consumer-config.ts';
import type { Intake } from './intake.ts';
import { type Lease, RESUME_MILLISECONDS } from './lease.ts';
import type { LeaseRegistry } from './lease-registry.ts';

/** How often to look at all leases before the first message tells how long they last. */
const FIRST_PASS_MILLISECONDS = 250;
const PASSES_PER_LEASE = 32;
const PASS_MILLISECONDS_MAX = 10_000;
/** How many of the groups that were given back are remembered. */
const GIVEN_BACK_MAX = 1_024;

/**
 * Keeps the leases that are in use, and gives back groups that would wait too long for a handler.
 *
 * In use are leases with a running handler, and those with waiting messages while the application
 * takes messages. It extends each lease before a third of its time is over. So a handler that
 * blocks the event loop has the other two thirds.
 */
export class LeaseKeeper {
  readonly #config: ConsumerConfig;
  readonly #leases: LeaseRegistry;
  readonly #intake: Intake;
  /**
   * True if handlers work on the messages that were taken. An application that takes messages in a
   * loop extends their leases itself.
   */
  handled = false;
  /** The shortest lease time at the last pass; 0: there was no lease. */
  #shortest = 0;
  #passAt = 0;
  /** True if groups waited too long at the last look. */
  #wasSlow = false;
  /** The first messages of the groups that were given back lately. */
  readonly #givenBack = new Set<string>();

  constructor(config: ConsumerConfig, leases: LeaseRegistry, intake: Intake) {
    this.#config = config;
    this.#leases = leases;
    this.#intake = intake;
  }

  /**
   * Call this regularly. `stallMilliseconds`: how long the event loop was blocked just before.
   * Leases that arrived meanwhile are that much older than they seem, so it extends them too.
   */
  look(now: number, stallMilliseconds: number): void {
    // A stream may have broken at the start of the stall.
    const doubtfulAt = now - stallMilliseconds + RESUME_MILLISECONDS;
    for (const partition of this.#leases.detachedPartitions) {
      for (const lease of this.#leases.detached(partition))
        lease.doubtfulAt = Math.min(lease.doubtfulAt ?? doubtfulAt, doubtfulAt);
    }
    if (stallMilliseconds === 0) this.#giveBack(now);
    const all = stallMilliseconds * PASSES_PER_LEASE > this.#shortest;
    if (all || now >= this.#passAt) this.#extend(now, all);
  }

  /**
   * Gives back the newest groups that wait, if the application has become slow. One look may come
   * after the whole process stood still for a moment, so it takes two in a row.
   */
  #giveBack(now: number): void {
    const { demand } = this.#intake;
    demand.measure(now);
    demand.pace.look(now);
    demand.onChange();
    const surplus = this.#surplus(demand.waitingMax, now);
    for (const lease of this.#wasSlow || demand.pace.overdue ? surplus : []) {
      this.#givenBack.add(headOf(lease));
      const [oldest = ''] = this.#givenBack;
      if (this.#givenBack.size > GIVEN_BACK_MAX) this.#givenBack.delete(oldest);
      lease.release();
      // A quiet group needs the reserved credit to come back if no other consumer takes it.
      if (Number.isFinite(lease.keptUntil) && !demand.pace.hangs) lease.freeMessageCredit();
    }
    this.#wasSlow = surplus.length > 0;
  }

  /** The leases that wait behind at least `most` messages of other groups. */
  #surplus(most: number, now: number): Lease[] {
    const surplus: Lease[] = [];
    if (most >= this.#config.creditMessages) return surplus;
    let waiting = 0;
    // In the registry's order, the groups of its first partition would never be given back.
    const idle = [...this.#leases.all()].filter((lease) => !(lease.ended || lease.inHand || lease.settled));
    if (idle.reduce((sum, { last, taken }) => sum + last - taken, 0) <= most) return surplus;
    for (const lease of idle.sort((one, other) => one.arrival - other.arrival)) {
      if (waiting < most) waiting += lease.awaitsRoom ? 0 : lease.last - lease.taken;
      else if (!this.#keeps(lease, now)) surplus.push(lease);
    }
    return surplus;
  }

  /**
   * A quiet group keeps its place for a short time. A group that came again with the message that
   * was given back keeps it for good: no other consumer took it, and it could lose each time to the
   * groups of a nearer node. When the handlers are overdue, the leader gets the chance to find a
   * better consumer for both.
   */
  #keeps(lease: Lease, now: number): boolean {
    if (this.#givenBack.delete(headOf(lease))) lease.keptUntil = Number.POSITIVE_INFINITY;
    return lease.keptUntil !== null && now < lease.keptUntil && !this.#intake.demand.pace.overdue;
  }

  /** Extends the leases that are in use: `all` of them, or those that are due. */
  #extend(now: number, all: boolean): void {
    const taking = now - this.#intake.takenAt < this.#config.takeWithin;
    for (const lease of this.#leases.overdue(now)) lease.expire();
    let shortest = 0;
    for (const lease of this.#leases.all()) {
      const { leaseMilliseconds } = lease;
      if (shortest === 0 || leaseMilliseconds < shortest) shortest = leaseMilliseconds;
      if (lease.stream === null || lease.ended || lease.settled || !(all || lease.isDue(now))) continue;
      if (taking && !lease.inHand && lease.isOver(now)) lease.expire();
      else if ((this.handled && lease.inHand) || (taking && lease.taken < lease.last)) lease.extend(0);
    }
    this.#shortest = shortest;
    const pause = shortest === 0 ? FIRST_PASS_MILLISECONDS : shortest / PASSES_PER_LEASE;
    this.#passAt = now + Math.min(pause, PASS_MILLISECONDS_MAX);
  }
}

/** Identifies the first unsettled message of a lease among all partitions. */
const headOf = ({ key, ackTo }: Lease): string => `${key}/${ackTo + 1}`;
