import { groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import { FLAG_BEHIND, FLAG_TIMER_AHEAD } from '../../state/subscription-rows.ts';
import type { ActiveGroup } from './active-group.ts';
import { NO_RUN } from './collections/run-pool.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { LeaseHolder } from './lease-holder.ts';
import { clearSuspicion } from './suspects.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

export interface GroupPositionsOptions extends Pick<DispatchContext, 'pool' | 'state' | 'window'> {
  readonly progress: UncommittedProgress;
}

/**
 * Records how far each active group is settled, and whether the floor waits for the group. Each
 * method leaves the group, its row, the offset window and the totals consistent.
 */
export class GroupPositions {
  /** The consumer that is told about removed messages if their group has no holder. */
  witness: LeaseHolder | null = null;
  readonly #options: GroupPositionsOptions;

  constructor(options: GroupPositionsOptions) {
    this.#options = options;
  }

  /** Settles all messages in flight up to `sequence`. */
  settleTo(group: ActiveGroup, sequence: number): void {
    const { pool, window, progress } = this.#options;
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
    group.singleMessages = Math.max(0, group.singleMessages - settled);
    progress.done += settled;
    this.writeRow(group, settled > 0);
  }

  /** Writes the group's position into its row. A new head starts without failures. */
  writeRow(group: ActiveGroup, hasNewHead: boolean): void {
    const { progress } = this.#options;
    const { rows } = progress;
    const row = progress.rowOf(group.key);
    rows.setPosition(row, group.routeEpoch, group.settled, group.next);
    if (hasNewHead) {
      rows.forgetHead(row);
      if (group.lease !== null) group.lease.precedesRetry = false;
      if (group.lease !== null && group.lease.suspect !== 'no') clearSuspicion(group.lease);
    }
    progress.touch(group.key);
  }

  /**
   * Moves the row's offset over other groups' records, up to the head in flight. Retention then
   * needs few reads to find the first message of many failed groups.
   */
  pointAtHead(group: ActiveGroup): void {
    const { pool, progress } = this.#options;
    const run = group.inFlight.first;
    if (run === NO_RUN || (progress.rows.flagsOf(group.key) & FLAG_TIMER_AHEAD) !== 0) return;
    if (pool.sequence[run] !== group.settled + 1) return;
    group.next = Math.max(group.next, pool.offset[run] as number);
    this.writeRow(group, false);
  }

  /** Marks a group in phase `ordinary` as behind, so that the floor stops waiting for it. */
  markBehind(group: ActiveGroup): void {
    if (group.phase !== 'ordinary') return;
    const { progress, window } = this.#options;
    group.fallBehind();
    const row = progress.rowOf(group.key);
    progress.rows.setPosition(row, group.routeEpoch, group.settled, group.next);
    progress.rows.setFlags(row, progress.rows.flags(row) | FLAG_BEHIND);
    this.#eachOpen(group, (offset, count) => window.close(offset, count));
    progress.touch(group.key);
  }

  /** Returns a group from `behind` to `ordinary`, if the floor can wait for its messages again. */
  clearBehind(group: ActiveGroup): void {
    const { progress, window } = this.#options;
    if (group.phase !== 'behind') return;
    // Open messages have to be between the floor and the scan position.
    if (!group.empty && (group.next < window.floor || group.readFrom > window.end)) return;
    if (this.#missesRemoved(group)) return;
    group.becomeOrdinary();
    const row = progress.rowOf(group.key);
    progress.rows.setFlags(row, progress.rows.flags(row) & ~FLAG_BEHIND);
    this.#eachOpen(group, (offset, count) => window.open(offset, count, group.key));
    progress.touch(group.key);
  }

  /**
   * Advances an empty group over removed messages, to `sequence` at `offset`. If the group is
   * behind, the messages are counted as lost here. Otherwise the scan has already counted them.
   */
  passRemoved(group: ActiveGroup, sequence: number, offset: number): void {
    group.gap = { first: group.gap?.first ?? group.settled + 1, last: sequence - 1 };
    this.tellGap(group);
    if (group.phase !== 'ordinary') this.#options.progress.lose(sequence - 1 - group.settled);
    group.settled = sequence - 1;
    group.next = offset;
    this.writeRow(group, true);
  }

  /** Reports the group's removed messages to its holder, or to `other` if it has no holder. */
  tellGap(group: ActiveGroup, other: LeaseHolder | null = null): void {
    const { gap, lease, key, routeEpoch } = group;
    const consumer = lease?.holder ?? other;
    if (gap === null || consumer === null || lease?.waiting === true) return;
    group.gap = null;
    const { first: firstSequence, last: lastSequence } = gap;
    const name = this.#options.state.nameOf(key);
    consumer.event({ type: 'fell-behind', group: name, routeEpoch, firstSequence, lastSequence });
  }

  /**
   * True if a group that is behind might have lost messages that are not counted yet. The next
   * message of the group will show how many are lost. If the group is empty and has no next
   * message, this method counts the loss itself and returns false.
   */
  #missesRemoved(group: ActiveGroup): boolean {
    const { state, window } = this.#options;
    const { key, routeEpoch, settled, next } = group;
    if (next >= state.lowWatermark || !state.isDense(key)) return false;
    if (key !== UNGROUPED_KEY && state.records.routeEpoch(groupOfKey(key)) !== routeEpoch) return false;
    if (!group.empty) return true;
    const last = state.lastOffsetOf(key);
    if (last >= Math.max(window.end, state.lowWatermark)) return true;
    const lastSequence = state.lastSequenceOf(key);
    if (lastSequence > settled) this.passRemoved(group, lastSequence + 1, last + 1);
    // The group has nothing to deliver, so it might never get a holder. Tell another consumer.
    this.tellGap(group, this.witness);
    return false;
  }

  /** Calls `take` for each run that is in flight or read ahead. */
  #eachOpen(group: ActiveGroup, take: (offset: number, count: number) => void): void {
    const { pool } = this.#options;
    for (const list of [group.inFlight, group.readAhead]) {
      for (let run = list.first; run !== NO_RUN; run = pool.next[run] as number) {
        take(pool.offset[run] as number, pool.count[run] as number);
      }
    }
  }
}
