import { idWindowOf } from '@seriatim/protocol';
import { canStamp, timeAgo } from '../../../contracts/node-time.ts';
import { withSteps } from '../../state/ids/held-ids.ts';
import { stampOfTime } from '../../state/ids/id-row.ts';
import type { CheckTimes, ReviewTimes } from '../../state/ids/id-table.ts';
import type { LeaderContext } from '../term/leader-context.ts';

/** A review that is later than this has missed an outage, for example of the whole cluster. */
const OVERDUE_SECONDS_MIN = 30;
/** Moved ids are reviewed with each retention check, so this many of those must fit in too. */
const OVERDUE_CHECKS = 3;

export type ReviewOptions = Pick<
  LeaderContext,
  'catchUp' | 'clock' | 'clockTrusted' | 'config' | 'definitions' | 'settings' | 'state' | 'term'
>;

/** What a leader knows at a review. */
export interface LeaderTimes extends CheckTimes, ReviewTimes {
  /** The middle of a window that began before this stamp has been over for long. */
  readonly missedBefore: number;
}

/**
 * The times for a check now. Null: the topic has no steps, or the clock gives no stamp. A check
 * can only prolong ids, so it needs neither a trusted clock nor the newest settings.
 */
export function checkTimes(options: ReviewOptions): CheckTimes | null {
  const { clock, settings } = options;
  if (!canStamp(clock) || withSteps(options).length === 0) return null;
  const since = clock.wallTime() - idWindowOf(settings()) / 2;
  return { now: stampOfTime(clock.wallTime()), halfBefore: Math.max(0, Math.floor(since / 1_000) + 1) };
}

/** The times for a review of ids now. Null: this node's clock may be wrong, so nothing expires. */
export function reviewTimes(options: ReviewOptions): LeaderTimes | null {
  const { clock, clockTrusted, config, settings } = options;
  if (!clockTrusted() || !canStamp(clock)) return null;
  const window = idWindowOf(settings());
  const since = Math.min(timeAgo(clock, window), clock.wallTime() - window);
  const dueBefore = Math.max(0, Math.floor(since / 1_000) + 1);
  const checks = Math.ceil((OVERDUE_CHECKS * config.retentionIntervalMilliseconds) / 1_000);
  const lateness = Math.max(OVERDUE_SECONDS_MIN, checks);
  const overdueBefore = withSteps(options).length === 0 ? 0 : Math.max(0, dueBefore - lateness);
  const halfBefore = checkTimes(options)?.halfBefore ?? 0;
  const missedBefore = Math.max(0, halfBefore - lateness);
  return { now: stampOfTime(clock.wallTime()), dueBefore, overdueBefore, halfBefore, missedBefore };
}
