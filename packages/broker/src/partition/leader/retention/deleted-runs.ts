import type { LogReader } from '../../read/log-reader.ts';
import type { RecordSource } from '../../read/record-source.ts';
import type { RecordRun } from '../../read/run-cursor.ts';
import { EVERY_GROUP } from '../../state/group-key.ts';
import { FLAG_BEHIND } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { asRefusal } from '../term/refusals.ts';

/** A search begins no further segment after this time, or with this many runs. */
const SEARCH_MILLISECONDS = 5_000;
const RUNS_MAX = 262_144;

type Run = Pick<RecordRun, 'count' | 'key' | 'offset' | 'routeEpoch' | 'sequence'>;

export interface DeletedRunsOptions extends Pick<LeaderContext, 'clock'> {
  readonly log: LogReader;
  readonly source: Pick<RecordSource, 'segments'>;
}

/**
 * The deleted records among those that retention is about to remove. After the removal, nobody can
 * tell them from records that were lost.
 */
export class DeletedRuns {
  /** Retention must keep the records from this offset on, because the search has ended there. */
  readonly end: number;
  /** In the order of their offsets. */
  readonly #runs: readonly Run[];

  private constructor(runs: readonly Run[], end: number) {
    this.#runs = runs;
    this.end = end;
  }

  /**
   * Searches `[from, to)`, or everything below `to` if that ends with a deleted record. Records
   * that can't be read hold up no retention, and count as lost.
   */
  static async find(options: DeletedRunsOptions, from: number, to: number): Promise<DeletedRuns> {
    const { clock, log, source } = options;
    const deadline = clock.now() + SEARCH_MILLISECONDS;
    const runs: Run[] = [];
    const take = ({ count, key, offset, routeEpoch, sequence }: RecordRun): undefined => {
      if (log.state.deleted.covers({ key, offset })) runs.push({ count, key, offset, routeEpoch, sequence });
    };
    const isDeleted = (run: RecordRun): boolean => log.state.deleted.covers(run);
    const endsDeleted = await log.findRun(EVERY_GROUP, to - 1, to, isDeleted).catch(asRefusal);
    let next = Math.max(endsDeleted === true ? 0 : from, log.state.lowWatermark);
    // A limit of size removes only whole segments, so the search stops only between two.
    const ends = source.segments().map(({ nextOffset }) => nextOffset);
    for (const end of [...ends.filter((offset) => offset < to), to]) {
      if (end <= next) continue;
      await log.findRun(EVERY_GROUP, next, end, take).catch(asRefusal);
      next = end;
      if (clock.now() >= deadline || runs.length >= RUNS_MAX) return new DeletedRuns(runs, end);
    }
    return new DeletedRuns(runs, to);
  }

  /** How many records directly below this offset are deleted. */
  countBefore(end: number): number {
    let start = end;
    for (const { count, offset } of this.#runs.toReversed()) {
      if (offset + count < start) break;
      start = Math.min(start, offset);
    }
    return end - start;
  }

  /**
   * Settles the removed runs that a subscription's scan has not passed. Call it as soon as the
   * removal is applied: the scan can't meet them any more, and has not counted its losses yet.
   */
  settleIn({ groups, progress, state, window }: SubscriptionDispatcher): void {
    const { rows } = progress;
    for (const { count, key, offset, routeEpoch, sequence } of this.#runs) {
      const row = rows.find(key);
      const hasRow = row >= 0 && rows.routeEpoch(row) === routeEpoch;
      // A group that is behind counts its own messages.
      if (hasRow && (rows.flags(row) & FLAG_BEHIND) !== 0) continue;
      const from = Math.max(offset, window.end, hasRow ? rows.next(row) : 0);
      const end = Math.min(offset + count, state.lowWatermark);
      if (from >= end) continue;
      progress.done += end - from;
      progress.change();
      if (!hasRow || rows.settled(row) !== sequence + (from - offset) - 1) continue;
      // Otherwise the next message would show a gap. A higher `next` would keep the group awake.
      const settled = sequence + (end - offset) - 1;
      rows.setPosition(row, routeEpoch, settled, rows.next(row));
      progress.touch(key);
      const group = groups.active.get(key);
      if (group?.empty === true) group.settled = settled;
    }
  }
}
