import type { ProducerConfig } from './producer-config.ts';

/** A call with a shorter timeout may need all of it for an election. */
const TIMEOUT_MILLISECONDS_MIN = 10_000;
/** A call gives way only during this first part of its timeout. */
const WAIT_PART = 1 / 10;
const WAIT_MILLISECONDS_MAX = 2_000;
/** What even a slow cluster stores in a millisecond. */
const SLOW_RATE = { messages: 4, bytes: 2_000 };
/** A node lets less than this pass at once. */
const BULK_MIN = { messages: 100, bytes: 256 * 1024 };
/** Space for the calls that arrive during a wait. These are the producer's defaults. */
const WAITING_MIN = { messages: 1_000_000, bytes: 64 * 1024 * 1024 };

export const hasAmpleSpace = ({ whenFull, waitingMessagesMax, waitingBytesMax }: ProducerConfig): boolean =>
  whenFull === 'wait' && waitingMessagesMax >= WAITING_MIN.messages && waitingBytesMax >= WAITING_MIN.bytes;

/** True if a call with this timeout must not wait behind requests that give way. */
export const isUrgent = (timeoutMilliseconds: number): boolean =>
  timeoutMilliseconds < TIMEOUT_MILLISECONDS_MIN;

/** All calls that a producer holds. */
export interface PendingCalls {
  readonly messages: number;
  readonly bytes: number;
  /** Of the oldest call. */
  readonly ageMilliseconds: number;
  /** No call has a shorter timeout. */
  readonly timeoutMilliseconds: number;
}

/**
 * For how many milliseconds a node may hold the next request back, to give way to a quiet topic.
 * That delays all calls behind the request too, so each must have time to spare. See decision 071.
 */
export function allowedWait({ messages, bytes, ageMilliseconds, timeoutMilliseconds }: PendingCalls): number {
  if (messages < BULK_MIN.messages && bytes < BULK_MIN.bytes) return 0;
  const needed = Math.max(messages / SLOW_RATE.messages, bytes / SLOW_RATE.bytes);
  if (isUrgent(timeoutMilliseconds) || timeoutMilliseconds < 2 * needed) return 0;
  const left = Math.floor(timeoutMilliseconds * WAIT_PART - ageMilliseconds);
  return left > 0 ? Math.min(left, WAIT_MILLISECONDS_MAX) : 0;
}
