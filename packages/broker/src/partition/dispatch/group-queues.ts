import type { LeaseLossReason } from '../../contracts/consume.ts';
import {
  FLAG_BEHIND,
  FLAG_PAUSED,
  FLAG_REWOUND,
  FLAG_SUSPECT,
  FLAGS_BLOCKING,
} from '../state/subscription-rows.ts';
import { ActiveGroup, type GroupPhase } from './active-group.ts';
import { DelayHeap } from './collections/delay-heap.ts';
import { isQuiet, ReadyGroups } from './collections/ready-groups.ts';
import { NO_RUN, type RunPool } from './collections/run-pool.ts';
import type { ConsumerAttachment } from './consumer-attachment.ts';
import { KeyQueue } from './key-queue.ts';
import { Lease } from './lease.ts';
import { LeaseDeadlines } from './lease-deadlines.ts';
import { missesRemoved } from './removed-records.ts';
import { clearSuspicion } from './suspects.ts';
import type { UncommittedProgress, UncommittedProgressOptions } from './uncommitted-progress.ts';

/** What the queues work with. */
export interface GroupQueuesOptions extends UncommittedProgressOptions {
  readonly pool: RunPool;
  readonly progress: UncommittedProgress;
  /**
   * True while nobody may get this group: its holder from an earlier term may resume its lease, or
   * an earlier partition still has messages of it. The group is offered again later.
   */
  readonly heldBack: (group: ActiveGroup) => boolean;
}

/**
 * The groups of one subscription in the leader's memory: those that are held, ready, behind or
 * delayed. The methods move a group between these states. Each method is synchronous, and leaves
 * rows, window and queues consistent.
 */
export class GroupQueues {
  readonly options: GroupQueuesOptions;
  readonly active: Map<number, ActiveGroup> = new Map();
  readonly ready: ReadyGroups = new ReadyGroups();
  /** Groups to be read by their index, by arrival; those that were given back first. */
  readonly toRead: KeyQueue = new KeyQueue();
  /** Suspects that no consumer holds, by arrival. */
  readonly suspects: KeyQueue = new KeyQueue();
  /** Consumers that hold groups with more messages for them. */
  readonly wanting: Set<ConsumerAttachment> = new Set();
  readonly delays: DelayHeap = new DelayHeap();
  /** Leases by the counter of their token. */
  readonly leases: Map<number, Lease> = new Map();
  readonly deadlines: LeaseDeadlines = new LeaseDeadlines();
  readAheadBytes = 0;
  /** The consumer that is told of removed messages of a group without a holder. */
  witness: ConsumerAttachment | null = null;

  constructor(options: GroupQueuesOptions) {
    this.options = options;
  }

  create(
    key: number,
    routeEpoch: number,
    settled: number,
    next: number,
    phase: GroupPhase = 'ordinary',
  ): ActiveGroup {
    const group = new ActiveGroup(key, phase, routeEpoch, settled, next);
    this.active.set(key, group);
    return group;
  }

  /**
   * Creates the object of a group that is behind and has only a row. It reads through its index.
   * Returns null if the group is already active, is delayed or blocked, or is not behind.
   */
  createFromRow(key: number): ActiveGroup | null {
    const { rows } = this.options.progress;
    const row = rows.find(key);
    if (row < 0 || this.active.has(key) || this.delays.get(key) !== undefined) return null;
    if ((rows.flags(row) & (FLAG_BEHIND | FLAGS_BLOCKING)) !== FLAG_BEHIND) return null;
    return this.create(key, rows.routeEpoch(row), rows.settled(row), rows.next(row), 'catchUp');
  }

  /** Messages that the group's holder may be given beyond what it has. */
  roomOf({ lease, inFlightMessages, turnMessages }: ActiveGroup): number {
    const alone = lease !== null && lease.suspect !== 'no';
    const { groupInFlightMax } = this.options.limits;
    const wanted = alone ? 1 : lease?.holder.identity.groupMessagesMax || groupInFlightMax;
    const usual = lease?.holder.sink.groupMessages ?? 0;
    const turn = usual === 0 ? wanted : turnMessages || usual;
    return Math.min(wanted, turn, groupInFlightMax) - inFlightMessages;
  }

  /** The group's name; empty for messages without a group. */
  name(key: number): string {
    return key === 0 ? '' : Buffer.from(this.options.state.names.view(key - 1)).toString('utf8');
  }

  /**
   * Puts a group with messages into its holder's queue, or into the queue of ready groups. A group
   * without messages reads on.
   */
  offer(group: ActiveGroup): void {
    const { lease } = group;
    if (group.readAheadMessages === 0) this.readOn(group);
    else if (lease === null) this.#queueReady(group);
    else if (!lease.waiting && this.roomOf(group) > 0) this.#queueFor(lease);
  }

  /**
   * Lets the group read on through its index. If the group is held, it reads only what its holder
   * can take, or what its holder resumed with.
   */
  readOn(group: ActiveGroup): void {
    if (group.phase !== 'catchUp' || group.readAheadMessages > 0 || this.isBlocked(group.key)) return;
    if (group.lease !== null && group.located) {
      const { holder } = group.lease;
      if (group.lease.waiting || this.roomOf(group) <= 0) return;
      if (!holder.hasCredit) {
        // It asks again when its turn comes.
        this.#queueFor(group.lease);
        return;
      }
    }
    group.phase = 'reading';
    this.toRead.push(group.key, group.returned);
  }

  /** Gives the group to a consumer, with a lease of the subscription's usual length. */
  grantLease(group: ActiveGroup, holder: ConsumerAttachment): Lease {
    const { clock, nextCounter } = this.options;
    const lease = new Lease(group, holder, nextCounter(), clock);
    group.lease = lease;
    group.returned = false;
    // The group may still be in the queue of ready groups. Its place there is ignored now.
    group.queued = false;
    holder.pace.took(clock.now());
    this.leases.set(lease.counter, lease);
    this.#readRow(lease);
    this.renew(lease);
    this.tellGap(group);
    return lease;
  }

  /**
   * Extends a lease to at least `milliseconds` from now; 0: the subscription's usual length. It
   * never shortens a lease.
   */
  renew(lease: Lease, milliseconds = 0): void {
    const length = milliseconds === 0 ? this.options.settings().leaseMilliseconds : milliseconds;
    const deadline = this.options.clock.now() + length;
    if (deadline > lease.deadline) this.deadlines.renew(lease, deadline, milliseconds === 0);
  }

  /** Ends the group's lease. The group's messages stay as they are. */
  releaseLease(group: ActiveGroup): void {
    const { lease } = group;
    if (lease === null) return;
    this.deadlines.remove(lease);
    this.leases.delete(lease.counter);
    lease.holder.pace.freed(this.options.clock.now());
    lease.holder.suspects.delete(lease);
    group.lease = null;
    group.queued = false;
  }

  /** Tells the holder that its lease is over. */
  tellLost({ group, holder, counter: tokenCounter }: Lease, reason: LeaseLossReason): void {
    const { tokenEpoch } = this.options;
    const { key, routeEpoch } = group;
    holder.event({ type: 'lease-lost', group: this.name(key), routeEpoch, tokenEpoch, tokenCounter, reason });
  }

  /** Tells the holder, or else `other`, which messages of the group retention removed. */
  tellGap(group: ActiveGroup, other: ConsumerAttachment | null = null): void {
    const { gap, lease, key, routeEpoch } = group;
    const consumer = lease?.holder ?? other;
    if (gap === null || consumer === null || lease?.waiting === true) return;
    group.gap = null;
    const { first: firstSequence, last: lastSequence } = gap;
    const name = this.name(key);
    consumer.event({ type: 'fell-behind', group: name, routeEpoch, firstSequence, lastSequence });
  }

  /**
   * Moves messages from the first run that was read ahead to those in flight. `messages` is at most
   * the length of this run.
   */
  moveToFlight(group: ActiveGroup, messages: number): void {
    const { pool } = this.options;
    if (messages < (pool.count[group.readAhead.first] as number)) pool.split(group.readAhead, messages);
    const run = pool.shift(group.readAhead);
    pool.append(group.inFlight, run);
    this.readAheadBytes -= (pool.end[run] as number) - (pool.start[run] as number);
    group.readAheadMessages -= messages;
    group.inFlightMessages += messages;
    group.lastInFlight = (pool.sequence[run] as number) + messages - 1;
  }

  /** Settles all messages in flight up to `sequence`. */
  settleTo(group: ActiveGroup, sequence: number): void {
    const { pool, window, progress } = this.options;
    let settled = 0;
    while (group.inFlight.first !== NO_RUN) {
      const run = group.inFlight.first;
      const first = pool.sequence[run] as number;
      if (first > sequence) break;
      const count = Math.min(pool.count[run] as number, sequence - first + 1);
      const offset = pool.offset[run] as number;
      if (group.phase === 'ordinary') window.close(offset, count);
      settled += count;
      group.settled = first + count - 1;
      group.next = offset + count;
      if (count === pool.count[run]) {
        pool.release(pool.shift(group.inFlight));
      } else {
        pool.sequence[run] = first + count;
        pool.offset[run] = offset + count;
        pool.count[run] = (pool.count[run] as number) - count;
      }
    }
    group.inFlightMessages -= settled;
    progress.done += settled;
    this.writeRow(group, settled > 0);
  }

  /** Writes the group's position into its row. If the head has moved, clears its failures. */
  writeRow(group: ActiveGroup, headMoved: boolean): void {
    const { progress } = this.options;
    const { rows } = progress;
    const row = progress.rowOf(group.key);
    rows.setPosition(row, group.routeEpoch, group.settled, group.next);
    if (headMoved) {
      rows.forgetHead(row);
      if (group.lease !== null && group.lease.suspect !== 'no') clearSuspicion(group.lease);
    }
    progress.touch(group.key);
  }

  /** Marks an ordinary group as behind: the floor does not wait for it any more. */
  markBehind(group: ActiveGroup): void {
    if (group.phase !== 'ordinary') return;
    const { progress, window } = this.options;
    group.phase = 'behind';
    const row = progress.rowOf(group.key);
    progress.rows.setPosition(row, group.routeEpoch, group.settled, group.next);
    progress.rows.setFlags(row, progress.rows.flags(row) | FLAG_BEHIND);
    this.#eachOpen(group, (offset, count) => window.close(offset, count));
    progress.touch(group.key);
  }

  /**
   * Makes a group ordinary again if it has reached the scan, and has no open messages below the
   * floor.
   */
  clearBehind(group: ActiveGroup): void {
    const { progress, window } = this.options;
    if (group.phase !== 'behind') return;
    // Open messages have to be between the floor and the scan position.
    if (!group.empty && (group.next < window.floor || group.readFrom > window.end)) return;
    if (missesRemoved(this, group)) return;
    group.phase = 'ordinary';
    const row = progress.rowOf(group.key);
    progress.rows.setFlags(row, progress.rows.flags(row) & ~FLAG_BEHIND);
    this.#eachOpen(group, (offset, count) => window.open(offset, count, group.key));
    progress.touch(group.key);
  }

  /** Removes a group that has no holder and no messages. */
  retire(group: ActiveGroup): void {
    if (!group.empty || group.lease !== null || group.catchUp) return;
    this.clearBehind(group);
    if (group.phase === 'ordinary') this.active.delete(group.key);
  }

  /** Drops what was read ahead. The group reads it again through its index. */
  dropReadAhead(group: ActiveGroup): void {
    if (group.readAheadMessages === 0) return;
    const { pool } = this.options;
    this.markBehind(group);
    group.readAgainFrom(pool.offset[group.readAhead.first] as number);
    this.#releaseReadAhead(group);
    group.queued = false;
  }

  /**
   * Ends the group's lease and drops its messages. If some are unsettled, the group reads again
   * from its head through its index, after {@link wake}.
   */
  leaveToIndex(group: ActiveGroup): void {
    const { pool, progress } = this.options;
    this.releaseLease(group);
    this.active.delete(group.key);
    if (group.empty && !group.catchUp && group.settled >= 0) {
      this.clearBehind(group);
      return;
    }
    if (group.settled < 0) return;
    this.markBehind(group);
    this.#releaseReadAhead(group);
    pool.releaseAll(group.inFlight);
    group.inFlightMessages = 0;
    progress.touch(group.key);
  }

  /**
   * Queues a group that is behind, so that it is read. Does nothing while the group is blocked or
   * delayed.
   */
  wake(key: number): void {
    const flags = this.options.progress.rows.flagsOf(key);
    if ((flags & (FLAG_BEHIND | FLAGS_BLOCKING)) !== FLAG_BEHIND) return;
    if (this.delays.get(key) !== undefined) return;
    const group = this.active.get(key);
    if (group !== undefined) this.readOn(group);
    else if ((flags & FLAG_SUSPECT) !== 0) this.suspects.push(key);
    else this.toRead.push(key);
  }

  /**
   * Ends a lease after the holder has settled everything. Queues the group again if it has more
   * messages.
   */
  free(group: ActiveGroup): void {
    this.clearBehind(group);
    this.releaseLease(group);
    if (this.isBlocked(group.key)) {
      this.leaveToIndex(group);
    } else {
      group.hadTurn = true;
      this.offer(group);
      this.retire(group);
    }
  }

  /** True if the group is parked, is paused, or sends its head to the dead-letter topic. */
  isBlocked(key: number): boolean {
    return (this.options.progress.rows.flagsOf(key) & FLAGS_BLOCKING) !== 0;
  }

  #queueReady(group: ActiveGroup): void {
    if (group.queued || this.options.heldBack(group)) return;
    group.queued = true;
    this.ready.push(group, isQuiet(this.options, group));
  }

  #queueFor({ group, holder, counter }: Lease): void {
    if (group.queued) return;
    group.queued = true;
    holder.more.push(counter);
    this.wanting.add(holder);
  }

  /** Sets the state of a new lease from the group's row. */
  #readRow(lease: Lease): void {
    const { progress } = this.options;
    const { key } = lease.group;
    const flags = progress.rows.flagsOf(key);
    lease.paused = (flags & FLAG_PAUSED) !== 0;
    if ((flags & FLAG_SUSPECT) !== 0) {
      lease.suspect = 'given';
      lease.holder.suspects.add(lease);
    }
    if ((flags & FLAG_REWOUND) === 0) return;
    // The group has a holder again, which may resume its lease from now on. Until this change is
    // replicated, a new leader refuses to resume it, and delivers the group again.
    progress.rows.setFlags(progress.rowOf(key), flags & ~FLAG_REWOUND);
    progress.touch(key);
  }

  /** Calls `take` for each run that is in flight or read ahead. */
  #eachOpen(group: ActiveGroup, take: (offset: number, count: number) => void): void {
    const { pool } = this.options;
    for (const list of [group.inFlight, group.readAhead]) {
      for (let run = list.first; run !== NO_RUN; run = pool.next[run] as number) {
        take(pool.offset[run] as number, pool.count[run] as number);
      }
    }
  }

  #releaseReadAhead(group: ActiveGroup): void {
    const { pool } = this.options;
    for (let run = group.readAhead.first; run !== NO_RUN; run = pool.next[run] as number) {
      this.readAheadBytes -= (pool.end[run] as number) - (pool.start[run] as number);
    }
    pool.releaseAll(group.readAhead);
    group.readAheadMessages = 0;
  }
}
