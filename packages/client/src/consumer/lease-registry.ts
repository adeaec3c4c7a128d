import { SETTLEMENT_KIND_RELEASE } from '@seriatim/protocol';
import type { Lease, LeaseStream } from './lease.ts';

/** Leases of one partition by token epoch, then counter. */
type Tokens = Map<number, Map<number, Lease>>;

/**
 * All leases of a consumer. Leases with a stream are indexed by token, and *detached* leases, which
 * have no stream, by group.
 */
export class LeaseRegistry {
  readonly #held = new Map<number, Tokens>();
  readonly #detached = new Map<number, Map<string, Lease>>();
  #arrivals = 0;
  /** Leases whose failure a stream has taken. It may be unsent, and has no answer yet. */
  readonly failing: Set<Lease> = new Set();

  /** Finds the lease with a token, if a stream has it. */
  find(partition: number, epoch: number, counter: number): Lease | undefined {
    return this.#held.get(partition)?.get(epoch)?.get(counter);
  }

  /** Registers a lease with its stream and token. */
  attach(lease: Lease, stream: LeaseStream, epoch: number, counter: number): void {
    lease.arrival ||= ++this.#arrivals;
    lease.stream = stream;
    lease.named = null;
    lease.tokenEpoch = epoch;
    lease.tokenCounter = counter;
    const tokens = entry(this.#held, lease.partition, () => new Map<number, Map<number, Lease>>());
    entry(tokens, epoch, () => new Map<number, Lease>()).set(counter, lease);
  }

  /** Forgets a lease for which nothing more will arrive. */
  release(lease: Lease): void {
    this.#forget(lease);
    lease.over();
  }

  /**
   * Takes the leases from a stream that broke, or those of one partition whose leader changed. They
   * wait for a new stream. Returns the leases that can't be resumed.
   *
   * If a group has two leases, only the one with the higher token is kept. A failure that was sent
   * is not sent again, because it could count twice. Its lease is not resumed, so the broker
   * delivers the group again. A release counts nothing, so it can be sent again. `hadNoEffect`
   * says that the node has ignored the rows without an answer, so all of them can be sent again.
   */
  detach(stream: LeaseStream, partition: number | null = null, hadNoEffect = false): Lease[] {
    const lost: Lease[] = [];
    for (const [number, tokens] of this.#held) {
      if (partition !== null && number !== partition) continue;
      for (const lease of [...tokens.values()].flatMap((counters) => [...counters.values()])) {
        if (lease.stream !== stream) continue;
        const failing = this.failing.has(lease);
        this.#forget(lease);
        if (!hadNoEffect) lease.ackUnknownTo = Math.max(lease.ackUnknownTo, lease.ackSent);
        const isRelease = lease.failure?.kind === SETTLEMENT_KIND_RELEASE;
        const mayHaveCounted = lease.failureSent && !isRelease && !hadNoEffect;
        const isOver = failing ? mayHaveCounted || !lease.hasPendingSettlement : lease.ended;
        if (isOver) lost.push(lease);
        else this.#keep(lease, lost);
      }
    }
    return lost;
  }

  /** Leases of a partition without a stream. */
  detached(partition: number): Iterable<Lease> {
    return this.#detached.get(partition)?.values() ?? [];
  }

  /** Leases without a stream whose time is over by the local clock. */
  overdue(now: number): Lease[] {
    return [...this.#detached.values()].flatMap((groups) =>
      [...groups.values()].filter((one) => one.isOver(now)),
    );
  }

  /** True if a lease of this partition is not named in any stream's `open`. */
  hasUnnamed(partition: number): boolean {
    for (const lease of this.detached(partition)) if (lease.named === null) return true;
    return false;
  }

  /** Partitions that have leases without a stream. */
  get detachedPartitions(): number[] {
    return [...this.#detached].filter(([, groups]) => groups.size > 0).map(([partition]) => partition);
  }

  /**
   * Marks leases as not named, in one partition or all, because `stream` will not answer for them.
   * Another stream may name them.
   */
  unname(stream: LeaseStream, partition: number | null = null): void {
    for (const [number, groups] of this.#detached) {
      if (partition !== null && number !== partition) continue;
      for (const lease of groups.values()) if (lease.named === stream) lease.named = null;
    }
  }

  /** Finds the lease without a stream that an event is about. */
  findDetached(partition: number, group: string, routeEpoch: number): Lease | undefined {
    const lease = this.#detached.get(partition)?.get(group);
    return lease?.routeEpoch === routeEpoch ? lease : undefined;
  }

  /** Registers a lease that the broker resumed. */
  resume(lease: Lease, stream: LeaseStream, epoch: number, counter: number): void {
    this.#detached.get(lease.partition)?.delete(lease.group);
    this.attach(lease, stream, epoch, counter);
  }

  *all(): IterableIterator<Lease> {
    for (const tokens of this.#held.values()) {
      for (const counters of tokens.values()) yield* counters.values();
    }
    for (const groups of this.#detached.values()) yield* groups.values();
  }

  #forget(lease: Lease): void {
    const tokens = this.#held.get(lease.partition);
    const counters = tokens?.get(lease.tokenEpoch);
    if (counters?.get(lease.tokenCounter) === lease) {
      counters.delete(lease.tokenCounter);
      if (counters.size === 0) tokens?.delete(lease.tokenEpoch);
    }
    const groups = this.#detached.get(lease.partition);
    if (groups?.get(lease.group) === lease) groups.delete(lease.group);
    this.failing.delete(lease);
    lease.stream = null;
  }

  #keep(lease: Lease, lost: Lease[]): void {
    lease.dirty = false;
    lease.named = null;
    lease.ackSent = lease.ackedTo;
    const groups = entry(this.#detached, lease.partition, () => new Map<string, Lease>());
    const other = groups.get(lease.group);
    if (other !== undefined && isHigher(other, lease)) {
      lost.push(lease);
      return;
    }
    if (other !== undefined) lost.push(other);
    groups.set(lease.group, lease);
  }
}

function isHigher(a: Lease, b: Lease): boolean {
  return a.tokenEpoch === b.tokenEpoch ? a.tokenCounter > b.tokenCounter : a.tokenEpoch > b.tokenEpoch;
}

function entry<Key, Value>(map: Map<Key, Value>, key: Key, make: () => Value): Value {
  const known = map.get(key);
  if (known !== undefined) return known;
  const value = make();
  map.set(key, value);
  return value;
}
