import {
  type ErrorCode,
  NACK_BACKOFF,
  postpones,
  postponesKeepingFailures,
  postponesWhole,
  SETTLEMENT_KIND_ACK,
  SETTLEMENT_KIND_BEGIN,
  SETTLEMENT_KIND_EXTEND,
  SETTLEMENT_KIND_NACK,
  SETTLEMENT_KIND_PARK,
  SETTLEMENT_KIND_POSTPONE,
  SETTLEMENT_KIND_POSTPONE_KEEPING_FAILURES,
  SETTLEMENT_KIND_POSTPONE_WHOLE,
  SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES,
  SETTLEMENT_KIND_REJECT,
  SETTLEMENT_KIND_RELEASE,
} from '@seriatim/protocol';
import { delayTime } from '../../../contracts/node-time.ts';
import type { CheckedStep } from '../../../contracts/steps.ts';
import { type GroupKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import {
  FLAG_DEAD_LETTERING,
  FLAG_PARKED,
  FLAG_POSTPONED,
  FLAG_SUSPECT,
  FLAG_WHOLE,
  FLAGS_OF_EARLIER_DEATHS,
} from '../../state/subscription-rows.ts';
import type { ActiveGroup } from './active-group.ts';
import { DeathRecord } from './death-record.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { GroupPositions } from './group-positions.ts';
import type { GroupQueues } from './group-queues.ts';
import type { Lease } from './lease.ts';
import type { LeaseHolder } from './lease-holder.ts';
import { FAILURES_MAX, isLastFailure, NO_STREAK, pauseAfter, startStreak } from './retry-policy.ts';
import { storedReplies } from './step-replies.ts';
import { afterSurvival, DEATHS_MAX, deathsOf } from './suspects.ts';
import type { TimerTurns } from './timers/timer-turns.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

/** SKIP in the API's PoisonPolicy. */
const POLICY_SKIP = 1;
/** A busy group that is given back gets no priority if this many groups are queued for a read. */
const RETURNED_BUSY_MAX = 128;
/**
 * After its task has failed or crashed, a head comes alone for this long, while its handler
 * postpones it as a whole. That outlasts a circuit breaker. A handler that waits for a full task
 * then gets one again.
 */
const ALONE_MILLISECONDS_MAX = 120_000;

/** One settlement of a consumer. The caller reuses the object, so copy it to keep it. */
export interface Settlement {
  number: number;
  kind: number;
  tokenEpoch: number;
  tokenCounter: number;
  sequence: number;
  milliseconds: number;
  groupMessages: number;
  reason: string;
  /** Only for an ACK of a subscription with steps. */
  step: CheckedStep | undefined;
}

/**
 * An error code refuses the settlement, and `null` accepts it. `later` means that the caller must
 * try again when the position of the group has been found.
 */
export type SettlementResult = ErrorCode | null | 'later';

export interface SettlementsOptions
  extends Pick<
    DispatchContext,
    | 'applied'
    | 'clock'
    | 'keepsPostponedTime'
    | 'limits'
    | 'outboxes'
    | 'partition'
    | 'pool'
    | 'settings'
    | 'state'
    | 'tokenEpoch'
  > {
  readonly groups: GroupQueues;
  readonly positions: GroupPositions;
  readonly progress: UncommittedProgress;
  /** Null for a subscription without steps. */
  readonly timers: TimerTurns | null;
  /** Called when the group's head must be sent to the dead-letter topic. */
  readonly onDeadLetter: (key: GroupKey) => void;
}

/** Applies the settlements of consumers: checks the lease, settles messages, counts failures. */
export class Settlements {
  /** The attempts that have failed since this dispatcher began. */
  failures = 0;
  readonly deaths: DeathRecord;
  readonly #options: SettlementsOptions;

  constructor(options: SettlementsOptions) {
    this.#options = options;
    this.deaths = new DeathRecord(options);
  }

  settle(consumer: LeaseHolder, settlement: Settlement): SettlementResult {
    const { groups, tokenEpoch } = this.#options;
    const lease = groups.leases.get(settlement.tokenCounter);
    const valid = settlement.tokenEpoch === tokenEpoch && lease?.holder === consumer;
    if (lease === undefined || !valid) return 'LEASE_LOST';
    if (settlement.groupMessages > 0) lease.group.turnMessages = settlement.groupMessages;
    switch (settlement.kind) {
      case SETTLEMENT_KIND_ACK:
        return this.#ack(lease, settlement);
      case SETTLEMENT_KIND_NACK:
      case SETTLEMENT_KIND_REJECT:
      case SETTLEMENT_KIND_POSTPONE:
      case SETTLEMENT_KIND_POSTPONE_KEEPING_FAILURES:
      case SETTLEMENT_KIND_POSTPONE_WHOLE:
      case SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES:
      case SETTLEMENT_KIND_PARK:
        return this.#stopAtHead(lease, settlement);
      case SETTLEMENT_KIND_EXTEND:
        groups.renew(lease, settlement.milliseconds);
        return null;
      case SETTLEMENT_KIND_BEGIN:
        return this.#begin(lease);
      case SETTLEMENT_KIND_RELEASE:
        if (settlement.sequence > 0) splitTask(lease, settlement.sequence);
        return this.#release(lease.group);
      default:
        return 'INVALID_REQUEST';
    }
  }

  /**
   * Counts a failure of the group's head and ends the lease. Normally the group then waits for
   * `delay` milliseconds. With `atOnce`, or when the retries are over, the group is parked instead,
   * or its head goes to the dead-letter topic. For an exception, see {@link Lease.precedesRetry}.
   */
  #fail(group: ActiveGroup, reason: string, delay: number, atOnce: boolean, isCrash = false): void {
    const { groups, progress, positions, clock, limits, settings, onDeadLetter } = this.#options;
    const { poisonPolicy } = settings();
    const { rows } = progress;
    const { key, lease } = group;
    this.failures++;
    positions.pointAtHead(group);
    groups.leaveToIndex(group);
    if (lease?.precedesRetry && !atOnce) {
      groups.wake(key, true);
      return;
    }
    const row = progress.rowOf(key);
    const before = isCrash ? rows.row(row) : afterSurvival(rows.row(row));
    rows.setFlags(row, before.flags);
    const failures = Math.min(before.failures + 1, FAILURES_MAX);
    const earlier = before.streak ?? NO_STREAK;
    const streak = isCrash ? { ...earlier, crashes: earlier.crashes + 1 } : startStreak(clock, earlier);
    rows.streaks.set(key, streak);
    rows.details.set(key, { reason: cutText(reason, limits.reasonBytesMax), time: clock.wallTime() });
    progress.touch(key);
    const isLast = isCrash
      ? deathsOf({ ...before, streak }) >= DEATHS_MAX
      : isLastFailure(clock, settings(), { failures, streak });
    if (atOnce || isLast) {
      const flag = poisonPolicy === POLICY_SKIP ? FLAG_DEAD_LETTERING : FLAG_PARKED;
      rows.setFailures(row, failures, 0);
      rows.setFlags(row, rows.flags(row) | flag);
      if (flag === FLAG_DEAD_LETTERING) onDeadLetter(key);
      else if (lease !== null) groups.tellLost(lease, 'GROUP_PARKED');
      return;
    }
    rows.setFailures(row, failures, delay);
    if (delay > 0) groups.delays.set(key, delayTime(clock) + delay);
    else groups.wake(key);
  }

  /**
   * Ends a lease whose holder died or hung before it settled the head. The head becomes a suspect.
   * If it is one already, the death counts only if its handler had begun.
   */
  abandon(lease: Lease, reason: string): void {
    this.deaths.add(lease);
    const { group, suspect } = lease;
    const { groups, progress } = this.#options;
    const { key } = group;
    if (suspect === 'begun') {
      this.#fail(group, reason, this.#backoff(key), false, true);
      return;
    }
    const later = Math.max(group.inFlightMessages, group.singleMessages) - 1;
    if (suspect === 'no' && later > 0) groups.behindSuspects.set(key, later);
    groups.leaveToIndex(group);
    const row = progress.rowOf(key);
    const streak = progress.rows.streaks.get(key);
    if (suspect === 'no' && streak !== undefined) progress.rows.streaks.set(key, { ...streak, crashes: 0 });
    progress.rows.setFlags(row, progress.rows.flags(row) | FLAG_SUSPECT);
    progress.touch(key);
    groups.wake(key);
  }

  /** Parks a group whatever the poison policy says, because its head is not to blame. */
  park(group: ActiveGroup, reason: string): void {
    const { clock, groups, progress } = this.#options;
    const { key, lease } = group;
    if (lease !== null) groups.tellLost(lease, 'GROUP_PARKED');
    groups.leaveToIndex(group);
    progress.rows.setFlags(progress.rowOf(key), progress.rows.flagsOf(key) | FLAG_PARKED);
    progress.rows.details.set(key, { reason, time: clock.wallTime() });
    progress.touch(key);
  }

  /**
   * Frees a group that its holder gave back. Normally the group goes ahead of other waiting groups,
   * and keeps the length of its turn. It loses both if its head is a suspect, or if the group is
   * busy and at least {@link RETURNED_BUSY_MAX} groups are queued for a read.
   */
  #release(group: ActiveGroup): null {
    const { groups, progress } = this.#options;
    const { key } = group;
    // The row no longer shows that the head was postponed.
    const isRetry = group.lease?.retriesAfter === group.settled;
    groups.leaveToIndex(group);
    // A suspect is read only when a consumer takes it.
    const isSuspect = (progress.rows.flagsOf(key) & FLAG_SUSPECT) !== 0;
    // When many busy groups wait, they are read faster in the normal queue, where they share reads.
    const waits = groups.toRead.length >= RETURNED_BUSY_MAX && !groups.isQuiet(group) && !isRetry;
    const again = isSuspect || (waits && group.singleMessages === 0) ? null : groups.createFromRow(key);
    if (again !== null) {
      again.hadTurn = group.hadTurn;
      again.turnMessages = group.turnMessages;
      again.singleMessages = group.singleMessages;
      again.returned = true;
      again.isRetry ||= isRetry;
    }
    groups.wake(key);
    return null;
  }

  #begin(lease: Lease): null {
    const { group, holder, counter: tokenCounter } = lease;
    const { clock, state, tokenEpoch } = this.#options;
    if (lease.suspect === 'given') {
      lease.suspect = 'begun';
      lease.progressAt = clock.now();
    }
    const name = state.nameOf(group.key);
    holder.event({ type: 'begun', group: name, routeEpoch: group.routeEpoch, tokenEpoch, tokenCounter });
    return null;
  }

  #ack(lease: Lease, { sequence, step }: Settlement): SettlementResult {
    const { clock, groups, positions } = this.#options;
    const { group } = lease;
    if (lease.ahead !== null) return this.#ackAhead(lease, sequence, step);
    // Already settled: the ACK was repeated after a resume, or a later ACK arrived first.
    if (group.settled >= 0 && sequence <= group.settled) return null;
    if (!group.located) return 'later';
    if (sequence > group.lastFound) return 'SETTLEMENT_OUT_OF_ORDER';
    if (step !== undefined && !this.#takeStep(lease, step, sequence)) return 'LEASE_LOST';
    positions.settleTo(group, sequence);
    if (group.inFlightMessages === 0) {
      groups.free(group);
    } else {
      lease.progressAt = clock.now();
      groups.renew(lease);
      positions.clearBehind(group);
      groups.offer(group);
    }
    return null;
  }

  /** Ends a timer that came ahead of its place. The group's position stays. */
  #ackAhead(lease: Lease, sequence: number, step: CheckedStep | undefined): SettlementResult {
    if (step === undefined || sequence !== this.#headOf(lease)) return 'SETTLEMENT_OUT_OF_ORDER';
    if (!this.#takeStep(lease, step, sequence)) return 'LEASE_LOST';
    this.#options.positions.writeRow(lease.group, true);
    return this.#release(lease.group);
  }

  /** The sequence of the first message that the holder has to settle; -1: it has none. */
  #headOf({ ahead, group }: Lease): number {
    if (group.inFlightMessages === 0) return -1;
    return ahead?.fired.sequence ?? (this.#options.pool.sequence[group.inFlight.first] as number);
  }

  /** Accepts the effects of a step up to `last`. Otherwise ends the lease, and returns false. */
  #takeStep(lease: Lease, step: CheckedStep, last: number): boolean {
    const { groups, progress, timers } = this.#options;
    const { firstSequence, checksum, stored, sends, problem } = step;
    const { group } = lease;
    const { key } = group;
    // False if the holder's previous step was refused or lost.
    const beginsAtHead = firstSequence === this.#headOf(lease);
    // False if another consumer has committed the previous step, with another result.
    const knowsState = checksum === progress.effects.checksumOf(key);
    if (!progress.takesEffects) progress.flushAll();
    const fits = progress.takesEffects && this.#options.outboxes.takesStep(this.#options.applied.id, step);
    const mayCount = timers !== null && beginsAtHead && knowsState && fits;
    const changes = mayCount ? timers.order.changesOf(lease, step, last) : 'again';
    if (timers === null || typeof changes === 'string') {
      if (changes === 'split') splitTask(lease, last);
      this.#deliverAgain(lease);
      return false;
    }
    const needsGroup = key === UNGROUPED_KEY && (Boolean(stored?.length) || step.timers.length > 0);
    if (problem === '' && !needsGroup) {
      progress.effects.add(key, stored, sends, storedReplies(this.#options, lease, step));
      timers.list.change(key, changes);
      return true;
    }
    const reason = `invalid step: ${problem || 'messages without a group have no state and no timers'}`;
    if (lease.ahead === null) timers.applyCancels(group);
    groups.releaseLease(group);
    if (lease.precedesRetry) this.#release(group);
    else this.#fail(group, reason, this.#backoff(key), false);
    const code = (progress.rows.flagsOf(key) & FLAG_PARKED) === 0 ? 'LEASE_EXPIRED' : 'GROUP_PARKED';
    groups.tellLost(lease, code, { stepProblem: reason, firstSequence });
    return false;
  }

  /** Ends a lease without a failure, because its holder has not handled what had to come next. */
  #deliverAgain(lease: Lease): void {
    this.#options.groups.tellLost(lease, 'LEASE_EXPIRED');
    this.#release(lease.group);
  }

  #stopAtHead(lease: Lease, settlement: Settlement): SettlementResult {
    const { timers } = this.#options;
    const { group } = lease;
    if (!group.located) return 'later';
    // After a leader change, a stale timer can be the head again.
    if (timers !== null && group.inFlightMessages > 0 && !timers.order.mayFail(lease)) {
      this.#deliverAgain(lease);
      return 'LEASE_LOST';
    }
    if (settlement.sequence !== this.#headOf(lease)) return 'SETTLEMENT_OUT_OF_ORDER';
    if (lease.ahead === null) timers?.applyCancels(group);
    if (postpones(settlement.kind)) return this.#postpone(group, settlement);
    if (settlement.kind === SETTLEMENT_KIND_PARK) {
      this.failures++;
      this.park(group, cutText(settlement.reason, this.#options.limits.reasonBytesMax));
      return null;
    }
    const delay =
      settlement.milliseconds === NACK_BACKOFF ? this.#backoff(group.key) : settlement.milliseconds;
    this.#fail(group, settlement.reason, delay, settlement.kind === SETTLEMENT_KIND_REJECT);
    return null;
  }

  /**
   * Ends the lease and delays the group. The failures end, unless the holder asks to keep them, or
   * has postponed a suspect without handling it.
   */
  #postpone(group: ActiveGroup, { kind, milliseconds, reason }: Settlement): null {
    const { groups, progress, clock, limits } = this.#options;
    const { rows } = progress;
    const { key, lease } = group;
    const isUnhandled = lease?.awaitsTrial === true;
    groups.leaveToIndex(group);
    const row = progress.rowOf(key);
    const asksToKeep = postponesKeepingFailures(kind);
    const wantsTask = postponesWhole(kind) && (lease?.holder.sink.taskMessages ?? 0) > 1;
    const aloneSince = lease?.aloneSince ?? delayTime(clock);
    const mayStayAlone =
      asksToKeep && !(wantsTask && delayTime(clock) - aloneSince >= ALONE_MILLISECONDS_MAX);
    const isSuspected = rows.tries(row) > rows.failures(row);
    // The failure of a whole task does not count, so the next attempt must not be one again.
    if (mayStayAlone && (group.singleMessages > 0 || (wantsTask && isSuspected)))
      groups.split.set(key, aloneSince);
    if (!(isUnhandled && asksToKeep)) rows.setRow(row, afterSurvival(rows.row(row)));
    const cleared = mayStayAlone ? 0 : FLAGS_OF_EARLIER_DEATHS;
    rows.setFlags(row, (rows.flags(row) & ~cleared) | FLAG_POSTPONED);
    const keepsFailures = isUnhandled || asksToKeep;
    if (postponesWhole(kind) && this.#options.settings().steps)
      rows.setFlags(row, rows.flags(row) | FLAG_WHOLE);
    rows.setFailures(row, keepsFailures ? rows.failures(row) : 0, milliseconds);
    const streak = rows.streaks.get(key);
    if (streak !== undefined && this.#options.keepsPostponedTime())
      rows.streaks.set(key, { ...streak, postponed: streak.postponed + milliseconds });
    // The error is the cause of the trouble, so a rate limit must not hide it.
    const error = asksToKeep && rows.isRetrying(row) ? rows.details.get(key)?.reason : '';
    rows.details.set(key, {
      reason: error || cutText(reason, limits.reasonBytesMax),
      time: clock.wallTime(),
    });
    progress.touch(key);
    groups.delays.set(key, delayTime(clock) + milliseconds);
    return null;
  }

  /** The delay before the next delivery, in milliseconds. */
  #backoff(key: GroupKey): number {
    const { partition, progress, settings } = this.#options;
    const row = progress.rows.find(key);
    const failures = row < 0 ? 0 : progress.rows.failures(row);
    return pauseAfter(settings(), failures, `${partition}/${key}`);
  }
}

/** Makes the messages of a failed task come one by one. `last` is its last sequence. */
function splitTask({ group, holder }: Lease, last: number): void {
  group.singleMessages = Math.max(1, Math.min(last - group.settled, holder.sink.taskMessages ?? 0));
}

/** Truncates the text to at most `bytesMax` bytes of UTF-8, without splitting a character. */
function cutText(text: string, bytesMax: number): string {
  const bytes = Buffer.from(text, 'utf8');
  if (bytes.length <= bytesMax) return text;
  let end = bytesMax;
  while (end > 0 && ((bytes[end] as number) & 0xc0) === 0x80) end--;
  return bytes.toString('utf8', 0, end);
}
