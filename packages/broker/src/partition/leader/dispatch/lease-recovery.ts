import type { ConsumerEvent, LeaseLossReason, ResumedLease } from '../../../contracts/consume.ts';
import { delayTime, SKEW_MILLISECONDS_MAX, timeAgo } from '../../../contracts/node-time.ts';
import { groupAt } from '../../state/former-groups.ts';
import { type GroupKey, groupOfKey, keyOfGroup, NO_KEY, UNGROUPED_KEY } from '../../state/group-key.ts';
import {
  FLAG_BEHIND,
  FLAG_PARKED,
  FLAG_POSTPONED,
  FLAG_REWOUND,
  FLAGS_BLOCKING,
} from '../../state/subscription-rows.ts';
import type { ActiveGroup } from './active-group.ts';
import { NO_RUN } from './collections/run-pool.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { GroupPositions } from './group-positions.ts';
import type { GroupQueues } from './group-queues.ts';
import { isAheadCounter, type Lease } from './lease.ts';
import type { LeaseHolder } from './lease-holder.ts';
import { noteInHand } from './suspects.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

export interface LeaseRecoveryOptions
  extends Pick<
    DispatchContext,
    | 'applied'
    | 'clock'
    | 'limits'
    | 'pool'
    | 'state'
    | 'sessionSilence'
    | 'term'
    | 'tokenEpoch'
    | 'window'
    | 'settings'
  > {
  readonly groups: GroupQueues;
  readonly positions: GroupPositions;
  readonly progress: UncommittedProgress;
  /** Called for a lease with messages in flight whose holder did not resume it in time. */
  readonly abandon: (lease: Lease) => void;
  /** True if the session has a stream here, so its process is alive. */
  readonly isAttached: (session: string) => boolean;
  /** Called for a session that did not resume in time. */
  readonly onGone: (session: string) => void;
  /** Called when groups have become free, so that the dispatcher looks for work. */
  readonly onFreed: () => void;
}

/**
 * Lets consumers resume their leases after their stream broke or the leader changed. No other
 * consumer gets those groups until the holder has listed its leases, or `resumeMilliseconds` pass.
 */
export class LeaseRecovery {
  readonly #options: LeaseRecoveryOptions;
  /** The high watermark when this dispatcher began. No earlier lease covers a later message. */
  readonly #startWatermark: number;
  /**
   * The sessions that were attached before this term or generation. `#missing` holds the part of
   * these sessions that has not come back yet.
   */
  readonly #known: ReadonlySet<string>;
  readonly #missing: Set<string>;
  /** Keys of groups that wait until all known sessions have resumed, or the time for that ends. */
  readonly #heldBack = new Set<GroupKey>();
  readonly #timers = new Map<string, () => void>();
  #cancelWindow: () => void = () => {};
  /** When the time to resume after a change of leader ends, in monotonic milliseconds. */
  readonly #until: number;
  #open: boolean;

  constructor(options: LeaseRecoveryOptions) {
    this.#options = options;
    // No lease can be resumed here afterwards.
    options.term.onEnd(() => {
      this.#open = false;
      this.#timers.clear();
    });
    const { applied, clock, limits, progress, state, tokenEpoch } = options;
    this.#startWatermark = state.nextOffset;
    this.#known = new Set(applied.sessions);
    this.#missing = new Set(this.#known);
    // If the generation began in this term, there are no earlier leases to resume.
    this.#open = this.#missing.size > 0 && applied.tokenEpochMin < tokenEpoch;
    this.#until = clock.now() + limits.resumeMilliseconds;
    const { rows } = progress;
    for (let row = 0; row < rows.count; row++) this.#meetRow(rows.key(row), row);
    if (!this.#open) this.#finish();
    if (this.#missing.size === 0) return;
    this.#cancelWindow = this.#options.term.after(limits.resumeMilliseconds, () => {
      for (const session of this.#missing) options.onGone(session);
      this.#missing.clear();
      this.#finish();
    });
    for (const session of this.#missing) this.#countSilence(session);
  }

  /** True while consumers can resume leases of an earlier term. Any group might have one. */
  get open(): boolean {
    return this.#open;
  }

  /** The number of sessions that can still resume. */
  get awaited(): number {
    return this.#missing.size + this.#timers.size;
  }

  /** True if the session might have unlisted leases of an earlier term or stream. */
  awaits(session: string): boolean {
    return (this.#open && this.#missing.has(session)) || this.#timers.has(session);
  }

  /** Until when the group waits for its holder, in monotonic milliseconds. 0: it does not wait. */
  waitsUntil(key: GroupKey): number {
    return this.#heldBack.has(key) ? this.#until : 0;
  }

  /** True if a holder from an earlier term might resume the group. It is offered again later. */
  holdsBack(group: ActiveGroup): boolean {
    if (!this.#open) return false;
    const { pool } = this.#options;
    const { first } = group.readAhead;
    const next = first === NO_RUN ? group.next : (pool.offset[first] as number);
    if (next >= this.#startWatermark) return false;
    this.#heldBack.add(group.key);
    return true;
  }

  /** Call it when a session has listed its leases, or has left. Frees the unlisted groups. */
  settled(session: string): void {
    this.#release(session, false);
    this.#timers.get(session)?.();
    this.#timers.delete(session);
    if (!this.#missing.delete(session) || this.#missing.size > 0) return;
    this.#cancelWindow();
    this.#finish();
  }

  /**
   * Keeps the leases of a consumer whose stream ended, for up to `resumeMilliseconds`.
   * `mayHaveDied` is false if a node ended the stream.
   */
  await(consumer: LeaseHolder, mayHaveDied: boolean): void {
    const { groups, isAttached, onGone, clock, limits } = this.#options;
    const { session } = consumer.identity;
    noteInHand(consumer);
    for (const lease of groups.leases.values()) {
      if (lease.holder !== consumer) continue;
      groups.deadlines.remove(lease);
      lease.deadline = clock.now() + limits.resumeMilliseconds;
    }
    this.#timers.get(session)?.();
    const cancel = this.#options.term.after(limits.resumeMilliseconds, () => {
      this.#timers.delete(session);
      this.#release(session, mayHaveDied && !consumer.sink.isClosing && !isAttached(session));
      onGone(session);
    });
    this.#timers.set(session, cancel);
    this.#countSilence(session);
  }

  /**
   * A worker's session can come back only from its node. If that node is silent, the time to resume
   * has begun with the silence. No message is to blame for it.
   */
  #countSilence(session: string): void {
    const { limits, onGone, sessionSilence = () => 0 } = this.#options;
    const silence = sessionSilence(session);
    if (silence === 0) return;
    this.#options.term.after(Math.max(0, limits.resumeMilliseconds - silence), () => {
      if (!this.awaits(session) || sessionSilence(session) === 0) return;
      this.settled(session);
      onGone(session);
    });
  }

  /**
   * Frees the groups that still wait for a session. `died` means that the consumer did not come
   * back and was not closing, so one of its messages might have killed it.
   */
  #release(session: string, died: boolean): void {
    const { groups, abandon, onFreed } = this.#options;
    for (const lease of [...groups.leases.values()]) {
      if (!waitsFor(lease, session)) continue;
      const { group } = lease;
      if (died && group.inFlightMessages > 0) {
        abandon(lease);
      } else {
        groups.leaveToIndex(group);
        groups.wake(group.key);
      }
    }
    onFreed();
  }

  /** Decides whether the consumer can resume a lease. Returns the event `held` or `lease-lost`. */
  resume(consumer: LeaseHolder, named: ResumedLease): ConsumerEvent {
    const { groups, tokenEpoch, applied } = this.#options;
    const { session } = consumer.identity;
    const key = this.#key(named);
    const group = groups.active.get(key);
    const lease = group?.lease ?? null;
    const lost = (reason: LeaseLossReason): ConsumerEvent => {
      const lastSequence = applied.cancels.lastHeld(key, named);
      return lastSequence > 0 ? { ...lostLease(named, 'CANCELLED'), lastSequence } : lostLease(named, reason);
    };
    if (named.tokenEpoch < applied.tokenEpochMin) return lost('GENERATION_CHANGED');
    if (key < 0 || this.#wasAhead(named)) return lost('LEASE_EXPIRED');
    if (lease !== null && waitsFor(lease, session) && isNamed(lease, tokenEpoch, named)) {
      // Some messages did not reach the consumer. A paused group is not read again, so the lease
      // ends.
      if (lease.paused && named.lastSequence < lease.group.lastFound) {
        groups.leaveToIndex(lease.group);
        return lost('LEASE_EXPIRED');
      }
      return this.#grant(lease.group, consumer, named);
    }
    if (named.tokenEpoch === tokenEpoch) return lost(lease === null ? 'LEASE_EXPIRED' : 'LEASE_TAKEN');
    if (!this.#open || named.tokenEpoch > tokenEpoch) return lost('LEASE_EXPIRED');
    // The session was removed before this term, so its groups had already been freed.
    if (!this.#known.has(session)) return lost('LEASE_EXPIRED');
    const over = this.#blockedBy(key, named) ?? this.#overFor(key, named);
    if (over !== null) return lost(over);
    if (lease !== null) {
      if (!isHigher(named, lease.resumed)) return lost('LEASE_TAKEN');
      groups.tellLost(lease, 'LEASE_TAKEN');
    }
    return this.#grant(group ?? this.#find(key, named), consumer, named);
  }

  #wasAhead({ tokenCounter }: ResumedLease): boolean {
    return this.#options.settings().steps === true && isAheadCounter(tokenCounter);
  }

  #finish(): void {
    const { groups, onFreed } = this.#options;
    this.#open = false;
    for (const key of this.#heldBack) groups.offerAgain(key);
    this.#heldBack.clear();
    onFreed();
  }

  /** Holds back a group that is behind at the start, and continues its delay if it has one. */
  #meetRow(key: GroupKey, row: number): void {
    const { groups, clock, progress } = this.#options;
    const { rows } = progress;
    if ((rows.flags(row) & FLAG_BEHIND) === 0) return;
    const now = delayTime(clock);
    const end = (rows.delayedAt.get(key) ?? now) + rows.delay(row);
    if ((rows.flags(row) & FLAG_POSTPONED) !== 0) {
      // After a restart, `end` is a whole delay away. The stored time might show an earlier end.
      const since = rows.details.get(key)?.time ?? Number.POSITIVE_INFINITY;
      const left = since + SKEW_MILLISECONDS_MAX - timeAgo(clock, rows.delay(row));
      const first = Math.min(end, now + left);
      if (first > now) groups.delays.set(key, first);
    } else if ((rows.flags(row) & FLAGS_BLOCKING) === 0 && end > now) groups.delays.set(key, end);
    this.#heldBack.add(key);
  }

  #key(named: ResumedLease): GroupKey {
    const { state } = this.#options;
    if (named.group === '')
      return named.routeEpoch === 0 && named.lastSequence <= state.nextOffset ? UNGROUPED_KEY : NO_KEY;
    const bytes = Buffer.from(named.group, 'utf8');
    const group = groupAt(state, bytes, named.routeEpoch);
    if (group < 0) return NO_KEY;
    return named.lastSequence <= state.records.lastSequence(group) ? keyOfGroup(group) : NO_KEY;
  }

  /**
   * Returns why the lease ended before this term, which the consumer might not know yet. Returns
   * null if nothing shows that the lease has ended.
   */
  #overFor(key: GroupKey, named: ResumedLease): LeaseLossReason | null {
    const { rows } = this.#options.progress;
    const { settled, next } = this.#standing(key, named.routeEpoch);
    const row = rows.find(key);
    const ofEpoch = row >= 0 && rows.routeEpoch(row) === named.routeEpoch;
    const rewound = ofEpoch && (rows.flags(row) & FLAG_REWOUND) !== 0;
    if (rewound || (settled >= 0 && named.settledSequence > settled)) return 'GROUP_REWOUND';
    if (named.headOffset < 0) return null;
    if (this.#options.progress.isDeleted({ key, offset: named.headOffset })) return 'GROUP_REWOUND';
    if (named.headOffset < next) return 'LEASE_TAKEN';
    const failed = ofEpoch && rows.tries(row) >= named.headAttempt;
    return failed ? 'LEASE_EXPIRED' : null;
  }

  /**
   * Returns the group's last settled sequence (-1 if it is unknown), and an offset below which all
   * messages of the group are settled.
   */
  #standing(key: GroupKey, routeEpoch: number): { readonly settled: number; readonly next: number } {
    const { groups, progress, window } = this.#options;
    const { rows } = progress;
    const group = groups.active.get(key);
    if (group !== undefined && group.settled >= 0) return group;
    const row = rows.find(key);
    // Use the row only if the group is behind, or ahead of the scan. Other rows can be out of date.
    const says = row >= 0 && ((rows.flags(row) & FLAG_BEHIND) !== 0 || rows.next(row) > window.end);
    if (says && rows.routeEpoch(row) === routeEpoch)
      return { settled: rows.settled(row), next: rows.next(row) };
    return { settled: -1, next: window.end };
  }

  #blockedBy(key: GroupKey, named: ResumedLease): LeaseLossReason | null {
    const { groups, progress } = this.#options;
    const { rows } = progress;
    const flags = rows.flagsOf(key);
    if ((flags & FLAG_PARKED) !== 0) return 'GROUP_PARKED';
    if ((flags & FLAGS_BLOCKING) !== 0) return 'LEASE_EXPIRED';
    if (groups.delays.get(key) === undefined) return null;
    // Postponing does not raise the attempt, so the attempt can't show that the delay was over.
    if ((flags & FLAG_POSTPONED) !== 0) return 'LEASE_EXPIRED';
    if (named.headAttempt <= rows.tries(rows.find(key))) return 'LEASE_EXPIRED';
    // A postponement has ended an earlier run of failures, and this lease might be of that run.
    if (named.headAttempt > rows.tries(rows.find(key)) + 1) return 'LEASE_EXPIRED';
    // The consumer got this head after its last failure, so the delay was over.
    groups.delays.cancel(key);
    return null;
  }

  /** Continues a lease after the last message that the consumer has. */
  #grant(group: ActiveGroup, consumer: LeaseHolder, named: ResumedLease): ConsumerEvent {
    const { groups, tokenEpoch } = this.#options;
    if (group.lease !== null) {
      groups.releaseLease(group);
      this.#deliverAgain(group, named.lastSequence);
    }
    this.#heldBack.delete(group.key);
    const lease = groups.grantLease(group, consumer);
    lease.resumedTo = named.lastSequence;
    lease.resumed = named;
    this.#putInFlight(group, named.lastSequence);
    groups.offer(group);
    const { group: name, routeEpoch } = named;
    return { type: 'held', group: name, routeEpoch, tokenEpoch, tokenCounter: lease.counter };
  }

  /** If messages after `lastSequence` were sent but did not arrive, reads the group again. */
  #deliverAgain(group: ActiveGroup, lastSequence: number): void {
    if (group.inFlightMessages === 0 || lastSequence >= group.lastInFlight) return;
    const { groups, pool, positions } = this.#options;
    positions.markBehind(group);
    groups.dropReadAhead(group);
    pool.releaseAll(group.inFlight);
    group.inFlightMessages = 0;
    group.readAgainFrom(group.next);
  }

  /** Activates a group for a resumed lease, at the best position that is known. */
  #find(key: GroupKey, named: ResumedLease): ActiveGroup {
    const { groups, progress, state, window } = this.#options;
    const { rows } = progress;
    const row = rows.find(key);
    if (row >= 0 && rows.routeEpoch(row) === named.routeEpoch) {
      const phase = (rows.flags(row) & FLAG_BEHIND) !== 0 ? 'catchUp' : 'ordinary';
      return groups.create(key, named.routeEpoch, rows.settled(row), rows.next(row), phase);
    }
    const last = key === UNGROUPED_KEY ? -1 : state.records.lastOffset(groupOfKey(key));
    if (key !== UNGROUPED_KEY && last < Math.max(window.end, state.lowWatermark)) {
      return groups.create(key, named.routeEpoch, state.records.lastSequence(groupOfKey(key)), last + 1);
    }
    return groups.create(key, named.routeEpoch, -1, 0);
  }

  /** Marks the messages up to `resumedTo` as in flight, because the holder already has them. */
  #putInFlight(group: ActiveGroup, resumedTo: number): void {
    const { groups, pool } = this.#options;
    while (group.readAheadMessages > 0) {
      const run = group.readAhead.first;
      const fits = resumedTo - (pool.sequence[run] as number) + 1;
      if (fits <= 0) return;
      groups.putInFlight(group, Math.min(fits, pool.count[run] as number));
      pool.forgetBytes(run);
    }
  }
}

/** Builds the event that tells a consumer that it cannot resume this lease. */
export function lostLease(
  named: ResumedLease,
  reason: LeaseLossReason,
): Extract<ConsumerEvent, { type: 'lease-lost' }> {
  const { group, routeEpoch, tokenEpoch, tokenCounter } = named;
  return { type: 'lease-lost', group, routeEpoch, tokenEpoch, tokenCounter, reason };
}

function waitsFor({ waiting, holder }: Lease, session: string): boolean {
  return waiting && holder.identity.session === session;
}

/**
 * True if `named` has the lease's token, or the older token that the lease was resumed with. A
 * consumer sends the older token again if its stream ended before the new token arrived.
 */
function isNamed({ counter, resumed }: Lease, tokenEpoch: number, named: ResumedLease): boolean {
  if (named.tokenEpoch === tokenEpoch && named.tokenCounter === counter) return true;
  return named.tokenEpoch === resumed?.tokenEpoch && named.tokenCounter === resumed.tokenCounter;
}

function isHigher(named: ResumedLease, resumed: ResumedLease | null): boolean {
  if (resumed === null) return false;
  if (named.tokenEpoch !== resumed.tokenEpoch) return named.tokenEpoch > resumed.tokenEpoch;
  return named.tokenCounter > resumed.tokenCounter;
}
