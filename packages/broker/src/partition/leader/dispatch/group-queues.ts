import type { LeaseLossReason, RefusedStep } from '../../../contracts/consume.ts';
import type { FiredTimer } from '../../../contracts/timers.ts';
import type { GroupKey } from '../../state/group-key.ts';
import {
  FLAG_BEHIND,
  FLAG_PAUSED,
  FLAG_POSTPONED,
  FLAG_REWOUND,
  FLAG_SUSPECT,
  FLAG_WHOLE,
  FLAGS_BLOCKING,
  FLAGS_OF_POSTPONEMENT,
} from '../../state/subscription-rows.ts';
import { ActiveGroup, type FirstPhase } from './active-group.ts';
import { DeclinedRetries } from './collections/declined-retries.ts';
import { DelayHeap } from './collections/delay-heap.ts';
import { DueRetries } from './collections/due-retries.ts';
import { KeyQueue } from './collections/queues.ts';
import { ReadyGroups } from './collections/ready-groups.ts';
import { RetryQueue } from './collections/retry-queue.ts';
import { NO_RUN } from './collections/run-pool.ts';
import { SuspectQueue } from './collections/suspect-queue.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { GroupPositions } from './group-positions.ts';
import { isAheadCounter, Lease, LeaseDeadlines } from './lease.ts';
import type { LeaseHolder } from './lease-holder.ts';
import { roomOf, weightOf } from './suspects.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

export interface GroupQueuesOptions
  extends Pick<
    DispatchContext,
    'clock' | 'isStuck' | 'limits' | 'nextCounter' | 'pool' | 'settings' | 'state' | 'tokenEpoch'
  > {
  readonly progress: UncommittedProgress;
  readonly positions: GroupPositions;
}

/**
 * Keeps the active groups of one subscription, their leases, and the queues in which groups wait.
 * Each method is synchronous, and leaves the rows, the offset window and the queues consistent.
 */
export class GroupQueues {
  readonly active: Map<GroupKey, ActiveGroup> = new Map();
  readonly ready: ReadyGroups = new ReadyGroups();
  /** Groups that wait for a read through their index. Resumed and returned groups come first. */
  readonly toRead: KeyQueue = new KeyQueue();
  /** Due retries wait in these two in place of `ready` and `toRead`, and so pass the backlog. */
  readonly retries: RetryQueue = new RetryQueue();
  readonly retriesToRead: RetryQueue = new RetryQueue();
  readonly suspects: SuspectQueue = new SuspectQueue();
  /**
   * How many later messages a dead holder had of each group. One of them may be the cause, so they
   * come one by one after the suspect. The next death then makes the right one a suspect.
   */
  readonly behindSuspects: Map<GroupKey, number> = new Map();
  /** Retrying groups whose pause is over, and that wait for RetryAdmission. */
  readonly dueRetries: DueRetries = new DueRetries();
  /** Retries whose turn came at a consumer that took no more of them. */
  readonly declined: DeclinedRetries = new DeclinedRetries();
  /** Consumers that hold a group with more messages to deliver. */
  readonly wanting: Set<LeaseHolder> = new Set();
  readonly delays: DelayHeap = new DelayHeap();
  /**
   * Postponed groups whose task had failed or crashed, each with its {@link Lease.aloneSince}.
   * Their messages must still come one by one.
   */
  readonly split: Map<GroupKey, number> = new Map();
  /** Leases by the counter of their token. */
  readonly leases: Map<number, Lease> = new Map();
  readonly deadlines: LeaseDeadlines = new LeaseDeadlines();
  readAheadBytes = 0;
  /** The part of `readAheadBytes` that due retries have. */
  retryBytes = 0;
  readonly #options: GroupQueuesOptions;
  readonly #gates: ((group: ActiveGroup) => boolean)[] = [];

  constructor(options: GroupQueuesOptions) {
    this.#options = options;
  }

  /**
   * Adds a test that can keep a group from being delivered. The gates are asked in order, until one
   * says true. That gate must call {@link offerAgain} when the wait is over.
   */
  addGate(holdsBack: (group: ActiveGroup) => boolean): void {
    this.#gates.push(holdsBack);
  }

  create(
    key: GroupKey,
    routeEpoch: number,
    settled: number,
    next: number,
    phase: FirstPhase = 'ordinary',
  ): ActiveGroup {
    const group = new ActiveGroup(key, phase, routeEpoch, settled, next);
    this.active.set(key, group);
    return group;
  }

  /**
   * Activates a group that is behind and has only a row. The group is read through its index.
   * Returns null if the group is already active, is delayed or blocked, or is not behind.
   */
  createFromRow(key: GroupKey): ActiveGroup | null {
    const { rows } = this.#options.progress;
    const row = rows.find(key);
    if (row < 0 || this.active.has(key) || this.delays.get(key) !== undefined) return null;
    if ((rows.flags(row) & (FLAG_BEHIND | FLAGS_BLOCKING)) !== FLAG_BEHIND) return null;
    const group = this.create(key, rows.routeEpoch(row), rows.settled(row), rows.next(row), 'catchUp');
    group.isRetry = this.#isRetry(row);
    return group;
  }

  /** How many more messages of the group its holder can get now. */
  allowanceOf({ key, lease, inFlightMessages, turnMessages, singleMessages }: ActiveGroup): number {
    if (this.#options.isStuck(key)) return 0;
    const alone = singleMessages > 0 || (lease !== null && lease.suspect !== 'no');
    const { groupInFlightMax } = this.#options.limits;
    const wanted = alone ? 1 : lease?.holder.identity.groupMessagesMax || groupInFlightMax;
    const usual = lease?.holder.sink.groupMessages ?? 0;
    const turn = usual === 0 ? wanted : turnMessages || usual;
    return Math.min(wanted, turn, groupInFlightMax) - inFlightMessages;
  }

  /**
   * Queues a group for delivery: with its holder if it has one, otherwise among the ready groups.
   * If no message is read ahead, calls {@link readOn} instead.
   */
  offer(group: ActiveGroup): void {
    const { lease } = group;
    if (group.readAheadMessages === 0) this.readOn(group);
    else if (lease === null) this.#queueReady(group);
    else if (!lease.waiting && this.allowanceOf(group) > 0) this.#queueFor(lease);
  }

  /**
   * Queues a read through the group's index, if the group needs one. A group with a holder is read
   * only if the holder can take more, or if the messages of a resumed lease are still missing.
   */
  readOn(group: ActiveGroup): void {
    if (group.phase !== 'catchUp' || group.readAheadMessages > 0 || this.isBlocked(group.key)) return;
    if (group.lease !== null && group.located) {
      const { holder } = group.lease;
      if (group.lease.waiting || this.allowanceOf(group) <= 0) return;
      if (!holder.hasCredit) {
        // The read is queued later, when the holder has credit and its queue reaches this lease.
        this.#queueFor(group.lease);
        return;
      }
    }
    group.beginRead();
    if (group.isRetry) this.retriesToRead.push(group.key, group.readFrom, group.returned);
    else this.toRead.push(group.key, group.returned || group.missingMessages > 0);
  }

  /** Sets aside a retry that its consumer does not take. Other retries get its part of the memory. */
  decline(group: ActiveGroup, failures: number): void {
    this.#endRetry(group);
    this.declined.add(group.key, failures);
    // Otherwise StateLoader would read no other states until this group is leased.
    group.returned = false;
  }

  /** Call it when the group's read-ahead has grown by `bytes`. Negative: it has shrunk. */
  countBytes(group: ActiveGroup, bytes: number): void {
    this.readAheadBytes += bytes;
    if (group.isRetry) this.retryBytes += bytes;
  }

  /**
   * Gives the group to a consumer, with a lease of the subscription's usual length. `ahead` is the
   * timer that the consumer gets in place of the head.
   */
  grantLease(group: ActiveGroup, holder: LeaseHolder, ahead: FiredTimer | null = null): Lease {
    const { clock, nextCounter, positions, settings } = this.#options;
    let counter = nextCounter();
    if (settings().steps && isAheadCounter(counter) !== (ahead !== null)) counter = nextCounter();
    const lease = new Lease(group, holder, counter, clock);
    lease.ahead = ahead;
    this.#endRetry(group);
    group.lease = lease;
    group.returned = false;
    // If the group is still in the queue of ready groups, this makes Turns skip it there.
    group.queued = false;
    if (this.declined.size > 0) this.declined.delete(group.key);
    holder.pace.took(clock.now());
    this.leases.set(lease.counter, lease);
    this.#readRow(lease);
    this.renew(lease);
    positions.tellGap(group);
    return lease;
  }

  /**
   * Leases up to `share` groups from `suspects` to the consumer, within the consumer's credit and
   * its room for suspects. Then queues the reads of their heads.
   */
  grantSuspects(consumer: LeaseHolder, share: number): void {
    if (this.#options.clock.now() < consumer.suspectsFrom) return;
    let left = Math.min(share, consumer.sink.creditMessages);
    while (left > 0) {
      const key = this.suspects.shift(roomOf(consumer));
      if (key === null) return;
      const group = this.createFromRow(key);
      if (group === null) continue;
      if (this.#isHeldBack(group)) {
        // Its gate offers the group again when its wait is over.
        this.active.delete(key);
        continue;
      }
      this.grantLease(group, consumer);
      this.offer(group);
      left--;
    }
  }

  /**
   * Extends a lease to `milliseconds` from now, but never shortens it. 0 means the subscription's
   * usual lease length.
   */
  renew(lease: Lease, milliseconds = 0): void {
    const length = milliseconds === 0 ? this.#options.settings().leaseMilliseconds : milliseconds;
    const deadline = this.#options.clock.now() + length;
    if (deadline > lease.deadline) this.deadlines.renew(lease, deadline, milliseconds === 0);
  }

  /** Ends the group's lease. The group's messages stay as they are. */
  releaseLease(group: ActiveGroup): void {
    const { lease } = group;
    if (lease === null) return;
    this.deadlines.remove(lease);
    this.leases.delete(lease.counter);
    lease.holder.pace.freed(this.#options.clock.now());
    lease.holder.suspects.delete(lease);
    group.lease = null;
    group.queued = false;
  }

  tellLost(
    { group, holder, counter: tokenCounter }: Lease,
    reason: LeaseLossReason,
    refused?: RefusedStep,
  ): void {
    const { state, tokenEpoch } = this.#options;
    const { key, routeEpoch } = group;
    holder.event({
      type: 'lease-lost',
      group: state.nameOf(key),
      routeEpoch,
      tokenEpoch,
      tokenCounter,
      reason,
      ...(refused && { refused }),
    });
  }

  /** Marks the first `messages` that are read ahead as in flight. They must be in one run. */
  putInFlight(group: ActiveGroup, messages: number): void {
    const { pool } = this.#options;
    if (messages < (pool.count[group.readAhead.first] as number)) pool.split(group.readAhead, messages);
    const run = pool.shift(group.readAhead);
    pool.append(group.inFlight, run);
    this.countBytes(group, (pool.start[run] as number) - (pool.end[run] as number));
    group.readAheadMessages -= messages;
    group.inFlightMessages += messages;
    group.lastInFlight = (pool.sequence[run] as number) + messages - 1;
  }

  /** Deactivates the group if it has no holder, has no messages in memory, and has caught up. */
  retire(group: ActiveGroup): void {
    if (!group.empty || group.lease !== null || group.catchUp) return;
    this.#options.positions.clearBehind(group);
    if (group.phase === 'ordinary') this.active.delete(group.key);
  }

  /** Drops the group's read-ahead. These messages are read again through the group's index. */
  dropReadAhead(group: ActiveGroup): void {
    if (group.readAheadMessages === 0) return;
    const { pool, positions } = this.#options;
    positions.markBehind(group);
    group.readAgainFrom(pool.offset[group.readAhead.first] as number);
    this.#releaseReadAhead(group);
    group.queued = false;
  }

  /** Like {@link dropReadAhead} for all groups. Those without a holder keep only their rows. */
  dropAllReadAhead(): void {
    for (const group of this.active.values()) {
      if (group.readAheadMessages === 0) continue;
      if (group.lease === null) this.leaveToIndex(group);
      else this.dropReadAhead(group);
      this.wake(group.key);
    }
  }

  /** Only for RecordScan.restart: the scan must meet the groups again that are not behind. */
  deactivateAll(): void {
    for (const group of this.active.values()) {
      this.#releaseReadAhead(group);
      this.active.delete(group.key);
      this.wake(group.key);
    }
  }

  /** Removes what only a delivery would remove from the queues, since none might come. */
  tidy(): void {
    for (const holder of this.wanting) if (holder.left) this.wanting.delete(holder);
    if (this.ready.length > 2 * this.active.size) this.ready.retain((key) => this.active.has(key));
  }

  /** Drops the read-ahead of each group whose first undelivered message is no longer stored. */
  dropRemoved(): void {
    const { pool, state } = this.#options;
    for (const group of this.active.values()) {
      if (group.readAheadMessages === 0) continue;
      if ((pool.offset[group.readAhead.first] as number) >= state.lowWatermark) continue;
      this.dropReadAhead(group);
      this.readOn(group);
    }
  }

  /**
   * Ends the group's lease, drops its messages and deactivates it. If messages are unsettled, a
   * later {@link wake} reads them again through the group's index, starting at the head.
   */
  leaveToIndex(group: ActiveGroup): void {
    const { pool, positions, progress } = this.#options;
    this.releaseLease(group);
    this.active.delete(group.key);
    if (group.empty && !group.catchUp && group.settled >= 0) {
      positions.clearBehind(group);
      return;
    }
    if (group.settled < 0) return;
    positions.markBehind(group);
    this.#releaseReadAhead(group);
    pool.releaseAll(group.inFlight);
    group.inFlightMessages = 0;
    progress.touch(group.key);
  }

  /**
   * Queues a group that is behind for a read, or as a suspect, unless it is blocked or delayed.
   * With `atOnce`, it does not wait for RetryAdmission.
   */
  wake(key: GroupKey, atOnce = false): void {
    const { rows } = this.#options.progress;
    const flags = rows.flagsOf(key);
    if ((flags & (FLAG_BEHIND | FLAGS_BLOCKING)) !== FLAG_BEHIND) return;
    if (this.delays.get(key) !== undefined) return;
    const group = this.active.get(key);
    if (group !== undefined) this.readOn(group);
    else if ((flags & FLAG_SUSPECT) !== 0) this.suspects.push(key, weightOf(rows.row(rows.find(key))));
    else if (!atOnce && this.#needsAdmission(key)) this.dueRetries.push(key, rows.failures(rows.find(key)));
    else if (this.#isRetry(rows.find(key))) this.retriesToRead.push(key, rows.next(rows.find(key)));
    else this.toRead.push(key);
  }

  /** Offers a group that was held back. */
  offerAgain(key: GroupKey): void {
    const group = this.active.get(key);
    if (group === undefined) this.wake(key);
    else this.offer(group);
  }

  /** Ends a fully settled lease, and queues the group again if it has more messages. */
  free(group: ActiveGroup): void {
    this.#options.positions.clearBehind(group);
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
  isBlocked(key: GroupKey): boolean {
    return (this.#options.progress.rows.flagsOf(key) & FLAGS_BLOCKING) !== 0;
  }

  /** True if the group has few unsettled messages, and has had no turn since it was empty. */
  isQuiet(group: ActiveGroup): boolean {
    return !group.hadTurn && this.hasFewMessages(group);
  }

  /**
   * True if the group has at most `quietMessagesMax` unsettled messages. For messages without a
   * group the count can be too high, because it includes the records of all groups.
   */
  hasFewMessages({ key, settled }: ActiveGroup): boolean {
    const { state, limits } = this.#options;
    return state.lastSequenceOf(key) - settled <= limits.quietMessagesMax;
  }

  /** True if the head has failed or was postponed. */
  #isRetry(row: number): boolean {
    const { rows } = this.#options.progress;
    return rows.failures(row) > 0 || (rows.flags(row) & FLAG_POSTPONED) !== 0;
  }

  #endRetry(group: ActiveGroup): void {
    if (!group.isRetry) return;
    this.retryBytes -= this.#readAheadBytesOf(group);
    group.isRetry = false;
    // It has shared the read of another group. Its next read must not wait among the retries.
    if (this.retriesToRead.has(group.key)) group.cancelRead();
  }

  #needsAdmission(key: GroupKey): boolean {
    const { limits, progress, settings } = this.#options;
    if (progress.rows.retrying <= limits.retriesAtOnceMax || !settings().retryForMilliseconds) return false;
    return progress.rows.isRetryingKey(key);
  }

  #isHeldBack(group: ActiveGroup): boolean {
    for (const holdsBack of this.#gates) if (holdsBack(group)) return true;
    return false;
  }

  #queueReady(group: ActiveGroup): void {
    if (group.queued || this.#isHeldBack(group)) return;
    group.queued = true;
    const { key, readAhead, returned } = group;
    if (group.isRetry) this.retries.push(key, this.#options.pool.offset[readAhead.first] as number, returned);
    else this.ready.push(key, this.isQuiet(group), returned);
  }

  #queueFor({ group, holder, counter }: Lease): void {
    if (group.queued) return;
    group.queued = true;
    holder.more.push(counter);
    this.wanting.add(holder);
  }

  /** Sets the state of a new lease from the group's row. */
  #readRow(lease: Lease): void {
    const { progress } = this.#options;
    const { key } = lease.group;
    const flags = progress.rows.flagsOf(key);
    lease.paused = (flags & FLAG_PAUSED) !== 0;
    if ((flags & FLAG_SUSPECT) !== 0) {
      lease.suspect = 'given';
      lease.holder.suspects.add(lease);
      lease.suspectWeight = weightOf(progress.rows.row(progress.rows.find(key)));
    } else if (this.behindSuspects.size > 0) {
      lease.group.singleMessages = Math.max(lease.group.singleMessages, this.behindSuspects.get(key) ?? 0);
      this.behindSuspects.delete(key);
    }
    // A failed head comes alone, so that an operator can resolve it during the attempt.
    if (progress.rows.retrying > 0 && progress.rows.isRetryingKey(key) && handlesSingly(lease.holder))
      lease.group.singleMessages ||= 1;
    if ((flags & (FLAG_REWOUND | FLAG_POSTPONED)) === 0) return;
    // These flags stop leases from being resumed. The new holder must be able to resume. Until
    // this change is replicated, a new leader refuses to resume it, and delivers the group again.
    const row = progress.rowOf(key);
    progress.rows.setFlags(row, flags & ~(FLAG_REWOUND | FLAGS_OF_POSTPONEMENT));
    if ((flags & FLAG_POSTPONED) !== 0) {
      progress.rows.setFailures(row, progress.rows.failures(row), 0);
      if (progress.rows.failures(row) === 0) progress.rows.details.delete(key);
      const isWhole = (flags & FLAG_WHOLE) !== 0;
      lease.aloneSince = this.split.get(key) ?? null;
      // A step can't end early, so the same task could be postponed at the same place for ever.
      const splits = this.split.delete(key) || (this.#options.settings().steps && !isWhole);
      if (splits) lease.group.singleMessages ||= lease.holder.sink.taskMessages ?? 0;
    }
    progress.touch(key);
  }

  #readAheadBytesOf({ readAhead }: ActiveGroup): number {
    const { pool } = this.#options;
    let bytes = 0;
    for (let run = readAhead.first; run !== NO_RUN; run = pool.next[run] as number)
      bytes += (pool.end[run] as number) - (pool.start[run] as number);
    return bytes;
  }

  #releaseReadAhead(group: ActiveGroup): void {
    this.countBytes(group, -this.#readAheadBytesOf(group));
    this.#options.pool.releaseAll(group.readAhead);
    group.readAheadMessages = 0;
  }
}

/** False for a loop and for tasks of several messages, which must get their whole batch again. */
function handlesSingly({ sink: { groupMessages = 0, taskMessages = 0 } }: LeaseHolder): boolean {
  return groupMessages > 0 && taskMessages <= 1;
}
