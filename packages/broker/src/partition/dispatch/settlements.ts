import {
  type ErrorCode,
  NACK_BACKOFF,
  SETTLEMENT_KIND_ACK,
  SETTLEMENT_KIND_BEGIN,
  SETTLEMENT_KIND_EXTEND,
  SETTLEMENT_KIND_NACK,
  SETTLEMENT_KIND_REJECT,
  SETTLEMENT_KIND_RELEASE,
} from '@seriatim/protocol';
import { FLAG_DEAD_LETTERING, FLAG_PARKED, FLAG_SUSPECT } from '../state/subscription-rows.ts';
import type { ActiveGroup } from './active-group.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { GroupPositions } from './group-positions.ts';
import type { GroupQueues } from './group-queues.ts';
import type { Lease } from './lease.ts';
import type { LeaseHolder } from './lease-holder.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

/** SKIP in the API's PoisonPolicy. */
const POLICY_SKIP = 1;
/** A busy group that is given back loses its place if so many groups wait to be read. */
const RETURNED_BUSY_MAX = 128;

/** One settlement row; overwritten by the next one. */
export interface SettlementRow {
  number: number;
  kind: number;
  tokenEpoch: number;
  tokenCounter: number;
  sequence: number;
  milliseconds: number;
  groupMessages: number;
  reason: string;
}

/**
 * Result of a settlement row. An error code refuses the row and `null` accepts it. `later` keeps it
 * until the position of its group is found.
 */
export type SettlementResult = ErrorCode | null | 'later';

/** What settling works with. */
export interface SettlementsOptions
  extends Pick<DispatchContext, 'clock' | 'limits' | 'pool' | 'settings' | 'state' | 'tokenEpoch'> {
  readonly groups: GroupQueues;
  readonly positions: GroupPositions;
  readonly progress: UncommittedProgress;
  /** A head is on its way to the dead-letter topic. */
  readonly onDeadLetter: (key: number) => void;
}

/**
 * Applies the settlement rows of consumers: checks who may settle, settles messages, and handles
 * failures.
 */
export class Settlements {
  readonly #options: SettlementsOptions;

  constructor(options: SettlementsOptions) {
    this.#options = options;
  }

  /** Handles one row of a consumer. */
  settle(consumer: LeaseHolder, row: SettlementRow): SettlementResult {
    const { groups, tokenEpoch } = this.#options;
    const lease = groups.leases.get(row.tokenCounter);
    const valid = row.tokenEpoch === tokenEpoch && lease?.holder === consumer;
    if (lease === undefined || !valid) return 'LEASE_LOST';
    if (row.groupMessages > 0) lease.group.turnMessages = row.groupMessages;
    switch (row.kind) {
      case SETTLEMENT_KIND_ACK:
        return this.#ack(lease, row.sequence);
      case SETTLEMENT_KIND_NACK:
      case SETTLEMENT_KIND_REJECT:
        return this.#failHead(lease.group, row);
      case SETTLEMENT_KIND_EXTEND:
        groups.renew(lease, row.milliseconds);
        return null;
      case SETTLEMENT_KIND_BEGIN:
        return this.#begin(lease);
      case SETTLEMENT_KIND_RELEASE:
        return this.#release(lease.group);
      default:
        return 'INVALID_REQUEST';
    }
  }

  /**
   * Counts a failure of the group's head and ends the group's lease. The group then waits for
   * `delay` milliseconds. After too many failures, or with `atOnce`, the group is parked or its
   * head goes to the dead-letter topic. This takes at least `failuresMin` failures.
   */
  #fail(group: ActiveGroup, reason: string, delay: number, atOnce: boolean, failuresMin = 1): void {
    const { groups, progress, clock, limits, settings, onDeadLetter } = this.#options;
    const { maxDeliveries, poisonPolicy } = settings();
    const { rows } = progress;
    const { key, lease } = group;
    groups.leaveToIndex(group);
    const row = progress.rowOf(key);
    const failures = rows.failures(row) + 1;
    rows.details.set(key, { reason: cutText(reason, limits.reasonBytesMax), time: clock.wallTime() });
    progress.touch(key);
    if (atOnce || failures >= Math.max(maxDeliveries, failuresMin)) {
      const flag = poisonPolicy === POLICY_SKIP ? FLAG_DEAD_LETTERING : FLAG_PARKED;
      rows.setFailures(row, failures, 0);
      rows.setFlags(row, rows.flags(row) | flag);
      if (flag === FLAG_DEAD_LETTERING) onDeadLetter(key);
      else if (lease !== null) groups.tellLost(lease, 'GROUP_PARKED');
      return;
    }
    rows.setFailures(row, failures, delay);
    if (delay > 0) groups.delays.set(key, clock.now() + delay);
    else groups.wake(key);
  }

  /**
   * Handles a lease whose holder died or hung before it settled the head. This is a failure of the
   * head only if the holder was handling it. Otherwise the group becomes a suspect. Another suspect
   * may have caused the first such failure, so it parks no group.
   */
  abandon({ group, suspect }: Lease, reason: string): void {
    const { groups, progress } = this.#options;
    const { key } = group;
    if (suspect === 'begun') {
      this.#fail(group, reason, this.#backoff(key), false, 2);
      return;
    }
    groups.leaveToIndex(group);
    const row = progress.rowOf(key);
    progress.rows.setFlags(row, progress.rows.flags(row) | FLAG_SUSPECT);
    progress.touch(key);
    groups.wake(key);
  }

  /** Frees a group that was given back. It keeps its place, and what is known of its pace. */
  #release(group: ActiveGroup): null {
    const { groups, progress } = this.#options;
    const { key } = group;
    groups.leaveToIndex(group);
    // A suspect is read only when a consumer takes it.
    const isSuspect = (progress.rows.flagsOf(key) & FLAG_SUSPECT) !== 0;
    // Many busy groups read faster if they wait for each other, and share their reads.
    const waits = groups.toRead.length >= RETURNED_BUSY_MAX && !groups.isQuiet(group);
    const again = isSuspect || waits ? null : groups.createFromRow(key);
    if (again !== null) {
      again.hadTurn = group.hadTurn;
      again.turnMessages = group.turnMessages;
      again.returned = true;
    }
    groups.wake(key);
    return null;
  }

  #begin(lease: Lease): null {
    const { group, holder, counter: tokenCounter } = lease;
    const { state, tokenEpoch } = this.#options;
    if (lease.suspect === 'given') lease.suspect = 'begun';
    const name = state.nameOf(group.key);
    holder.event({ type: 'begun', group: name, routeEpoch: group.routeEpoch, tokenEpoch, tokenCounter });
    return null;
  }

  #ack(lease: Lease, sequence: number): SettlementResult {
    const { clock, groups, positions } = this.#options;
    const { group } = lease;
    // The message is already settled: the ACK was repeated after a resume, or a later ACK came
    // first.
    if (group.settled >= 0 && sequence <= group.settled) return null;
    if (!group.located) return 'later';
    if (sequence > group.lastFound) return 'SETTLEMENT_OUT_OF_ORDER';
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

  #failHead(group: ActiveGroup, row: SettlementRow): SettlementResult {
    if (!group.located) return 'later';
    const head = group.inFlightMessages === 0 ? -1 : this.#options.pool.sequence[group.inFlight.first];
    if (row.sequence !== head) return 'SETTLEMENT_OUT_OF_ORDER';
    const delay = row.milliseconds === NACK_BACKOFF ? this.#backoff(group.key) : row.milliseconds;
    this.#fail(group, row.reason, delay, row.kind === SETTLEMENT_KIND_REJECT);
    return null;
  }

  /** Milliseconds before the next delivery. They double with each earlier failure. */
  #backoff(key: number): number {
    const { progress, settings } = this.#options;
    const { backoffMilliseconds, backoffMaxMilliseconds } = settings();
    const row = progress.rows.find(key);
    const failures = row < 0 ? 0 : progress.rows.failures(row);
    return Math.min(backoffMaxMilliseconds, backoffMilliseconds * 2 ** Math.min(failures, 40));
  }
}

/** At most `bytesMax` bytes of UTF-8, cut between characters. */
function cutText(text: string, bytesMax: number): string {
  const bytes = Buffer.from(text, 'utf8');
  if (bytes.length <= bytesMax) return text;
  let end = bytesMax;
  while (end > 0 && ((bytes[end] as number) & 0xc0) === 0x80) end--;
  return bytes.toString('utf8', 0, end);
}
