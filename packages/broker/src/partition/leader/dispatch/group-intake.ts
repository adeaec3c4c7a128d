import { cutBefore, cutFrom, type RecordRun } from '../../read/run-cursor.ts';
import { UNGROUPED_KEY } from '../../state/group-key.ts';
import {
  FLAG_BEHIND,
  FLAG_REPLACED,
  FLAG_SUSPECT,
  FLAG_TIMER_AHEAD,
  FLAGS_BLOCKING,
} from '../../state/subscription-rows.ts';
import type { ActiveGroup } from './active-group.ts';
import { NO_RUN } from './collections/run-pool.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { GroupPositions } from './group-positions.ts';
import type { GroupQueues } from './group-queues.ts';
import { encodeReplacement } from './stand-in.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

export interface GroupIntakeOptions extends Pick<DispatchContext, 'limits' | 'pool' | 'state' | 'window'> {
  readonly groups: GroupQueues;
  readonly positions: GroupPositions;
  readonly progress: UncommittedProgress;
}

/** Adds runs to their groups. The runs come from the scan, or from a read through an index. */
export class GroupIntake {
  readonly #options: GroupIntakeOptions;
  readonly #groups: GroupQueues;

  constructor(options: GroupIntakeOptions) {
    this.#options = options;
    this.#groups = options.groups;
  }

  /**
   * Takes the run at the scan position, and advances the scan past the run. With `onlyQuiet`, the
   * run is skipped if its group has many messages. That group is read through its index later.
   */
  scanned(run: RecordRun, onlyQuiet: boolean): void {
    const { window, limits, positions } = this.#options;
    const end = run.offset + run.count;
    const group = this.#groups.active.get(run.key) ?? this.#meet(run);
    if (group === null || group.catchUp || end <= group.readFrom) {
      this.#pass(end);
      return;
    }
    this.#position(group, run);
    if (this.#settlesDeleted(group, run)) {
      this.#pass(end);
      this.#groups.retire(group);
      return;
    }
    const isPassed = onlyQuiet && !this.#groups.hasFewMessages(group);
    const isFull = isPassed || group.readAheadMessages >= limits.groupReadAheadMax;
    if (isFull || group.lease?.paused === true || this.#leavesGap(group, run)) {
      // The scan skips the group from now on. The group is read through its index when its holder
      // has taken or settled the earlier messages, or when the group is unpaused.
      positions.markBehind(group);
      group.leaveScan();
      this.#pass(end);
      if (isPassed) this.#groups.readOn(group);
      return;
    }
    cutBefore(run, group.readFrom);
    // The part that was cut off is already settled.
    window.pass(run.offset);
    if (group.phase === 'ordinary') window.open(run.offset, run.count, run.key);
    if (group.empty) this.#replaceHead(group, run);
    this.#push(group, run);
    this.#pass(end);
    this.#groups.offer(group);
  }

  /**
   * Takes a run that was read through the group's index, but only the part below the scan position.
   * Returns false if the read must stop, which has two causes:
   * - Retention has removed messages before the run. Nothing is taken, and the gap is reported
   *   after the group's earlier messages are settled.
   * - The group would have more than `messagesMax` read ahead. Only the part that fits is taken.
   */
  readByIndex(group: ActiveGroup, run: RecordRun, messagesMax: number): boolean {
    const { state, window } = this.#options;
    cutFrom(run, window.end);
    // Memory and segments can still have records below the low watermark.
    cutBefore(run, state.lowWatermark);
    if (run.count === 0 || run.offset + run.count <= group.readFrom) return true;
    this.#position(group, run);
    if (this.#settlesDeleted(group, run)) return true;
    if (this.#leavesGap(group, run)) return false;
    cutBefore(run, group.readFrom);
    if (group.empty) this.#replaceHead(group, run);
    const wanted = Math.max(0, messagesMax - group.readAheadMessages);
    const fits = run.count <= wanted;
    if (!fits) cutFrom(run, run.offset + wanted);
    if (run.count > 0) this.#push(group, run);
    return fits;
  }

  /** True if the run contains the sequence that the group needs next. */
  continues(group: ActiveGroup, run: RecordRun): boolean {
    if (run.key === UNGROUPED_KEY || group.settled < 0 || group.routeEpoch !== run.routeEpoch) return false;
    const next = this.#lastRead(group) + 1;
    return run.sequence <= next && next < run.sequence + run.count;
  }

  /** The group's messages that must be read before this run. It is infinite if that is unknown. */
  unreadBefore(group: ActiveGroup, run: RecordRun): number {
    if (group.settled < 0 || group.routeEpoch !== run.routeEpoch) return Number.POSITIVE_INFINITY;
    return run.sequence - this.#lastRead(group) - 1;
  }

  /**
   * Settles a run that is deleted, and returns false for any other. The group is empty, because its
   * deleted messages come first.
   */
  #settlesDeleted(group: ActiveGroup, run: RecordRun): boolean {
    const { positions, progress } = this.#options;
    if (!progress.isDeleted(run)) return false;
    cutBefore(run, group.readFrom);
    progress.done += run.count;
    group.settled = run.sequence + run.count - 1;
    group.next = run.offset + run.count;
    group.readFrom = group.next;
    positions.writeRow(group, true);
    return true;
  }

  /** True if retention has removed messages between the group's last read message and this run. */
  #leavesGap(group: ActiveGroup, run: RecordRun): boolean {
    if (!this.#options.state.isDense(run.key) || group.empty || run.offset < group.readFrom) return false;
    return run.sequence > this.#lastRead(group) + 1;
  }

  /** Last sequence that is read ahead, in flight or settled. */
  #lastRead(group: ActiveGroup): number {
    const { pool } = this.#options;
    const { last } = group.readAhead;
    if (last === NO_RUN) return group.lastFound;
    return (pool.sequence[last] as number) + (pool.count[last] as number) - 1;
  }

  /** Activates the group of a scanned run. Returns null if the row says to skip the run. */
  #meet(run: RecordRun): ActiveGroup | null {
    const { progress } = this.#options;
    const { rows } = progress;
    const row = rows.find(run.key);
    if (row < 0) return this.#groups.create(run.key, run.routeEpoch, run.sequence - 1, run.offset);
    if (rows.routeEpoch(row) !== run.routeEpoch) {
      // The row has another route epoch, as after a reset. Keep only its count of dead letters.
      // Clearing the flags cannot undo a pause, because a paused group never gets a new epoch.
      rows.setPosition(row, run.routeEpoch, run.sequence - 1, run.offset);
      rows.setFlags(row, 0);
      rows.setFailures(row, 0, 0);
      rows.details.delete(run.key);
      progress.touch(run.key);
      return this.#groups.create(run.key, run.routeEpoch, run.sequence - 1, run.offset);
    }
    const flags = rows.flags(row);
    if ((flags & FLAG_BEHIND) !== 0 || run.offset + run.count <= rows.next(row)) return null;
    if ((flags & (FLAGS_BLOCKING | FLAG_SUSPECT)) !== 0) {
      // If there is a gap before the run, the scan has counted it.
      const settled = Math.max(rows.settled(row), run.sequence - 1);
      rows.setPosition(row, run.routeEpoch, settled, Math.max(rows.next(row), run.offset));
      rows.setFlags(row, flags | FLAG_BEHIND);
      progress.touch(run.key);
      // A suspect is read only when a consumer takes it.
      this.#groups.wake(run.key);
      return null;
    }
    return this.#groups.create(run.key, run.routeEpoch, rows.settled(row), rows.next(row));
  }

  /**
   * Sets the position of an empty group to the start of the run, if the position is unknown or
   * there is a gap before the run. A gap normally means that retention has removed messages.
   */
  #position(group: ActiveGroup, run: RecordRun): void {
    if (!group.empty) return;
    if (group.settled < 0 || group.routeEpoch !== run.routeEpoch) {
      group.routeEpoch = run.routeEpoch;
      group.settled = run.sequence - 1;
      group.next = run.offset;
      group.readFrom = run.offset;
      return;
    }
    if (run.sequence <= group.settled + 1) return;
    const { positions, state } = this.#options;
    if (state.isDense(run.key) && (run.key !== UNGROUPED_KEY || group.phase !== 'ordinary')) {
      positions.passRemoved(group, run.sequence, run.offset);
      return;
    }
    // Gaps are normal in the sequences of messages without a group, so count no loss here.
    group.settled = run.sequence - 1;
    group.next = run.offset;
    positions.writeRow(group, true);
  }

  #push(group: ActiveGroup, run: RecordRun): void {
    const { pool } = this.#options;
    if (run.timerEvents?.length) group.noteTimers(run.timerEvents, run.sequence, run.count);
    const held = Math.min(run.count, (group.lease?.resumedTo ?? 0) - run.sequence + 1);
    if (held > 0) {
      // The holder has resumed its lease with these messages, so they are not delivered again.
      pool.push(group.inFlight, run.offset, run.sequence, held, run.timestamp, run.data, 0, 0);
      pool.forgetBytes(group.inFlight.last);
      group.inFlightMessages += held;
      group.lastInFlight = run.sequence + held - 1;
      cutBefore(run, run.offset + held);
    }
    group.readFrom = run.offset + run.count;
    if (run.count === 0) return;
    const { offset, sequence, count, timestamp, data, start, end } = run;
    pool.push(group.readAhead, offset, sequence, count, timestamp, data, start, end);
    group.readAheadMessages += count;
    this.#groups.countBytes(group, end - start);
  }

  /** If an operator has replaced the head, puts the replacement into the read-ahead. */
  #replaceHead(group: ActiveGroup, run: RecordRun): void {
    const { rows } = this.#options.progress;
    if (rows.replacements.size === 0) return;
    const row = rows.find(group.key);
    const replacement = rows.replacements.get(group.key);
    if (replacement === undefined || (rows.flags(row) & FLAG_REPLACED) === 0) return;
    // The replacement of a timer that came ahead is not meant for the next message.
    if ((rows.flags(row) & FLAG_TIMER_AHEAD) !== 0 || run.sequence !== group.settled + 1) return;
    const data = encodeReplacement(replacement, run);
    this.#push(group, { ...run, count: 1, data, start: 0, end: data.length });
    cutBefore(run, run.offset + 1);
  }

  /** Advances the scan. Groups that keep the floor too far back are marked as behind. */
  #pass(end: number): void {
    const { window, limits, positions } = this.#options;
    window.pass(end);
    while (window.end - window.floor > limits.floorDistanceMax) {
      const group = this.#groups.active.get(window.blockingKey);
      if (group === undefined) return;
      positions.markBehind(group);
    }
  }
}
