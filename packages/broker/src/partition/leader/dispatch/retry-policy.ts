/** Decides how long a failed head pauses, and when its retries end. */
import { crc32 } from '@seriatim/bytes';
import { canStamp, isFuture, timeAgo } from '../../../contracts/node-time.ts';
import { RETRY_FOREVER, type SubscriptionSettings } from '../../../contracts/subscription.ts';
import type { Time } from '../../../runtime/time.ts';
import type { Streak } from '../../state/subscription-rows.ts';

/** The count of failures stops here, so that the attempt fits a signed 32-bit number. */
export const FAILURES_MAX = 2_000_000_000;

/** A failure of a head that its consumer has survived. The count and the streak include it. */
interface Failure {
  readonly failures: number;
  readonly streak: Streak;
}

export const NO_STREAK: Streak = { since: 0, crashes: 0, postponed: 0 };

/** Starts the time for retries, unless it runs. It keeps no time that only a wrong clock can have given. */
export function startStreak(clock: Time, before: Streak): Streak {
  const beginsNow = canStamp(clock) && (before.since === 0 || isFuture(clock, before.since));
  return beginsNow ? { ...before, since: clock.wallTime(), postponed: 0 } : before;
}

/** Milliseconds until the time for retries is over. Postponed time does not count. */
export function retryTimeLeft(clock: Time, retryFor: number, { since, postponed }: Streak): number {
  return Math.min(retryFor, since - timeAgo(clock, retryFor + postponed));
}

/** True if the poison policy applies after this failure. */
export function isLastFailure(
  clock: Time,
  settings: SubscriptionSettings,
  { failures, streak }: Failure,
): boolean {
  const { maxDeliveries, retryForMilliseconds } = settings;
  if (!retryForMilliseconds) return failures - streak.crashes >= maxDeliveries;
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
