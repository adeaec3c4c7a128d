/** What a node's parts ask of its time, beyond the {@link Clock} port. */
import type { Clock } from '@seriatim/multiraft';
import { about } from '@seriatim/protocol/words';
import type { Time } from '../runtime/time.ts';

/** Clocks that differ by no more than this agree. */
export const SKEW_MILLISECONDS_MAX = 10_000;

/** The clock of a node. A part that runs without a node gets a plain clock, and believes it. */
export interface NodeTime extends Clock {
  /** False while a stamp could be too old. */
  readonly canStamp: boolean;
  /** Only a test node has this. A test moves its wall time, but never its monotonic time. */
  readonly isTestClock?: true;
  /** See {@link timeAgo}. */
  ago(milliseconds: number): number;
  /** The time that most clocks have reached, milliseconds since 1970. Null: no majority agrees. */
  majorityTime(): number | null;
}

/** How a node's clock is doing. All times are milliseconds. */
export interface ClockHealth {
  /** How far the machine's clock is ahead of the time that the node uses. */
  readonly offset: number;
  /** The node hears other clocks, and no majority of them agrees. */
  readonly isDisputed: boolean;
  /** The largest difference between two of the clocks that the node hears. */
  readonly spread: number;
  /** How far the node's time jumped ahead in the last hour. Negative: back; 0: it did not. */
  readonly jump: number;
}

/**
 * Returns a time such that all lower stamps are older than `milliseconds`. Use it for everything
 * that removes by age. It leaves out the jumps of the clock, which a subtraction would count.
 */
export function timeAgo(clock: Time | NodeTime, milliseconds: number): number {
  return 'ago' in clock ? clock.ago(milliseconds) : clock.wallTime() - milliseconds;
}

/** The time by which timers fire: both this node and a majority have reached it. Null: none. */
export function agreedTime(clock: Time | NodeTime): number | null {
  const time = 'majorityTime' in clock ? clock.majorityTime() : clock.wallTime();
  return time === null ? null : Math.min(time, clock.wallTime());
}

/** The time from which a new timer counts. It errs towards later. Null: clocks disagree. */
export function timerStart(clock: Time | NodeTime): number | null {
  const own = clock.wallTime();
  const time = 'majorityTime' in clock ? clock.majorityTime() : own;
  return time === null || own > time + SKEW_MILLISECONDS_MAX ? null : Math.max(time, own);
}

/** The time in which back-offs and postponements count. It is monotonic, or a test moves it. */
export function delayTime(clock: Time | NodeTime): number {
  return isTestClock(clock) ? clock.wallTime() : clock.now();
}

/** Turns a time of {@link delayTime} into one of the monotonic clock. */
export function monotonicOf(clock: Time | NodeTime, time: number): number {
  return isTestClock(clock) ? time - clock.wallTime() + clock.now() : time;
}

export function isTestClock(clock: Time | NodeTime): boolean {
  return 'isTestClock' in clock;
}

/** True if only a wrong clock can have made this stamp. */
export function isFuture(clock: Time, stamp: number): boolean {
  return stamp > clock.wallTime() + SKEW_MILLISECONDS_MAX;
}

export function canStamp(clock: Time | NodeTime): boolean {
  return !('canStamp' in clock) || clock.canStamp;
}

/** Writes the difference of two clocks: `8 days ahead`. */
export function aheadOrBehind(milliseconds: number): string {
  return `${about(Math.abs(milliseconds))} ${milliseconds > 0 ? 'ahead' : 'behind'}`;
}
