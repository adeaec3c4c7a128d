/** Decides where the clock of the test broker, or of a test node, stops for retries. */
import { pauseAfter } from '../../partition/leader/dispatch/retry-policy.ts';
import type { SubscriptionDispatcher } from '../../partition/leader/dispatch/subscription-dispatcher.ts';
import { delaysOf } from './waiting-group.ts';

/** With `retryFor`, any back-off may end late by this fraction. */
const LATE_FRACTION = 0.05;

/** A delay that may end at any time from `end` to `latest`. */
interface Delay {
  readonly end: number;
  readonly latest: number;
}

/**
 * The next stop for back-offs and postponements. Infinity: no group waits for one.
 *
 * With `retryFor`, each group has its own random times, and a stop at each would take minutes. So a
 * back-off may last its full length, and end together with others.
 */
export function nextRetries(dispatchers: readonly SubscriptionDispatcher[]): number {
  const delays = dispatchers.flatMap(delaysIn);
  const limit = delays.reduce((first, { latest }) => Math.min(first, latest), Number.POSITIVE_INFINITY);
  const ends = delays.map(({ end }) => end).filter((end) => end <= limit);
  return ends.length === 0 ? limit : ends.reduce((last, end) => Math.max(last, end));
}

function delaysIn(dispatcher: SubscriptionDispatcher): Delay[] {
  const exact = (end: number): Delay => ({ end, latest: end });
  const settings = dispatcher.settings();
  if (!settings.retryForMilliseconds) return [exact(dispatcher.groups.delays.nextTime)];
  const { rows } = dispatcher.progress;
  const unspread = { ...settings, retryForMilliseconds: 0 };
  const backoffs = delaysOf(dispatcher, 'failed').map(([key, end]): Delay => {
    const row = rows.find(key);
    const pause = rows.delay(row);
    const cut = pauseAfter(unspread, rows.failures(row) - 1, '') - pause;
    // The node cuts at most a half. A shorter pause is the handler's own choice.
    return { end, latest: end + Math.max(cut <= pause ? cut : 0, pause * LATE_FRACTION) };
  });
  return [...backoffs, ...delaysOf(dispatcher, 'postponed').map(([, end]) => exact(end))];
}
