import { isFuture, timeAgo } from '../../../contracts/node-time.ts';
import type { Time } from '../../../runtime/time.ts';
import type { SegmentView } from '../../read/record-source.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import type { PartitionState } from '../../state/partition-state.ts';

/** All records below `offset` were stored at `time`. */
interface Moment {
  readonly offset: number;
  time: number;
}

/**
 * Gives an age to records that a wrong clock has stamped with a future time. They would otherwise
 * stay until that time, and so would all records behind them. A record is at least as old as the
 * moment at which this replica saw it. It notes one moment per period, so a record may stay for
 * two periods.
 */
export class FutureStamps {
  readonly #clock: Time;
  /** The last two, the newer one first. */
  #moments: readonly Moment[] = [];
  /** Groups that moved here with a future stamp. They have no offset that shows their age. */
  readonly #arrivals = new Map<GroupNumber, { readonly stamp: number; readonly at: number }>();

  constructor(clock: Time) {
    this.#clock = clock;
  }

  /**
   * Returns an offset below which all records are older than `milliseconds`. With `nextOffset`,
   * it also remembers the current offset and time.
   */
  olderBelow(milliseconds: number, nextOffset?: number): number {
    const now = this.#clock.wallTime();
    const since = timeAgo(this.#clock, milliseconds);
    for (const moment of this.#moments) moment.time = Math.min(moment.time, now);
    const old = this.#moments.find(({ time }) => time < since);
    if (old === this.#moments[0] && nextOffset !== undefined)
      this.#moments = [{ offset: nextOffset, time: now }, ...this.#moments.slice(0, 1)];
    return old?.offset ?? 0;
  }

  /** Returns a function that is true for each group that got no message for `milliseconds`. */
  idleGroups(state: PartitionState, milliseconds: number): (group: GroupNumber) => boolean {
    const idleSince = timeAgo(this.#clock, milliseconds);
    const idleBelow = this.olderBelow(milliseconds, state.nextOffset);
    const now = this.#clock.wallTime();
    return (group) => {
      const stamp = state.records.lastTimestamp(group);
      const offset = state.records.lastOffset(group);
      if (stamp <= now) return stamp < idleSince;
      return offset >= 0 ? offset < idleBelow : this.#knownFor(group, stamp) > milliseconds;
    };
  }

  /** Milliseconds since this replica first saw the group with this stamp. */
  #knownFor(group: GroupNumber, stamp: number): number {
    const seen = this.#arrivals.get(group);
    if (seen?.stamp === stamp) return this.#clock.now() - seen.at;
    this.#arrivals.set(group, { stamp, at: this.#clock.now() });
    return 0;
  }

  /** Returns the segments with the ages that are known for this retention; 0: no limit. */
  correct(
    segments: readonly SegmentView[],
    milliseconds: number,
    isPreview: boolean,
  ): readonly SegmentView[] {
    if (milliseconds === 0 || !segments.some((one) => isFuture(this.#clock, one.lastTimestamp)))
      return segments;
    const below = this.olderBelow(milliseconds, isPreview ? undefined : segments.at(-1)?.nextOffset);
    return segments.map((segment) => ({
      ...segment,
      lastTimestamp: segment.nextOffset <= below ? -1 : segment.lastTimestamp,
      endOfOlder: (time) => Math.max(segment.endOfOlder(time), Math.min(below, segment.nextOffset)),
    }));
  }
}
