/** Decides how long a failed head pauses, and when its retries end. */
import { crc32 } from '@seriatim/bytes';
import { canStamp, isFuture, timeAgo } from '../../../contracts/node-time.ts';
import { RETRY_FOREVER, type SubscriptionSettings } from '../../../contracts/subscription.ts';
import type { Time } from '../../../runtime/time.ts';
import type { Streak } from '../../state/subscription-rows.ts';

/** The count of failures stops here, so that the attempt fits a signed 32-bit number. */
export const FAILURES_MAX = 2_000_000_000;
/** One crash proves nothing, because another suspect might have been the cause. */
export const CRASHES_MIN = 2;

/** A failure of a head. The count and the streak include it. */
interface Failure {
  readonly failures: number;
  readonly streak: Streak;
  readonly isCrash: boolean;
}

/** Adds a failure to a streak. It keeps no time that only a wrong clock can have given. */
export function extendStreak(clock: Time, before: Streak | undefined, isCrash: boolean): Streak {
  const crashes = (before?.crashes ?? 0) + (isCrash ? 1 : 0);
  const { since = 0, postponed = 0 } = before ?? {};
  const beginsNow = canStamp(clock) && (since === 0 || isFuture(clock, since));
  return beginsNow ? { since: clock.wallTime(), crashes, postponed: 0 } : { since, crashes, postponed };
}

/** Milliseconds until the time for retries is over. Postponed time does not count. */
export function retryTimeLeft(clock: Time, retryFor: number, { since, postponed }: Streak): number {
  return Math.min(retryFor, since - timeAgo(clock, retryFor + postponed));
}

/** After so many crashes, the poison policy applies. */
export const crashesMax = ({ maxDeliveries }: SubscriptionSettings): number =>
  Math.max(maxDeliveries, CRASHES_MIN);

/** True if the poison policy applies after this failure. */
export function isLastFailure(
  clock: Time,
  settings: SubscriptionSettings,
  { failures, streak, isCrash }: Failure,
): boolean {
  const { maxDeliveries, retryForMilliseconds } = settings;
  const countMax = isCrash ? crashesMax(settings) : Math.max(maxDeliveries, 1);
  if (!retryForMilliseconds) return failures >= countMax;
  if (isCrash && streak.crashes >= countMax) return true;
  if (retryForMilliseconds === RETRY_FOREVER || streak.since === 0) return false;
  return retryTimeLeft(clock, retryForMilliseconds, streak) <= 0;
}

/**
 * The pause in milliseconds. It doubles with each earlier failure. With `retryForMilliseconds`, it
 * is up to a half shorter, so that groups that failed together don't return together. A hash of
 * `seed` decides by how much, which keeps simulations repeatable.
 */
export function pauseAfter(settings: SubscriptionSettings, earlierFailures: number, seed: string): number {
  const { backoffMilliseconds, backoffMaxMilliseconds, retryForMilliseconds } = settings;
  const whole = Math.min(backoffMaxMilliseconds, backoffMilliseconds * 2 ** Math.min(earlierFailures, 40));
  if (!retryForMilliseconds) return whole;
  return whole - (crc32(`${seed}/${earlierFailures}`) % (Math.floor(whole / 2) + 1));
}
