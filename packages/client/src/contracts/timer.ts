import { type Header, type MessageContent, timerHeadersOf } from '@seriatim/protocol';
import type { Duration } from './arguments.ts';

/**
 * A message of up to 16 KiB that the broker appends later. Give either `after` or `at`.
 *
 * It can have 62 headers. A group can have 256 pending timers with 128 KiB, and the awake groups of
 * a partition 1,000,000 with 256 MiB. Beyond that, a send stores nothing, fails with
 * TOO_MANY_TIMERS, and halts its group.
 *
 * - A timer fires when the clocks of a majority of the nodes have reached its due time. If the
 *   clock of a one-node cluster jumps, timers wait 60 s before they follow it.
 * - On a nearly full disk, setting or cancelling a timer gets DISK_FULL. With still less space, no
 *   timer fires.
 * - In a parked, paused or postponed group, the timer's message waits behind the earlier ones.
 * - Neither retention nor a discard removes a pending timer. The age of a timer's message counts
 *   from when the timer fired.
 * - After a rewind or a reset, a producer's timers are not set or cancelled again.
 */
export interface Timer<Value = string | Uint8Array> extends Omit<MessageContent, 'value'> {
  readonly value: Value;
  /**
   * Up to 3,660 days; below 0, it counts as 0. A producer's timer counts from when the broker
   * accepts it, and a step's from the `timestamp` of its message.
   */
  readonly after?: Duration | undefined;
  /** A Date, or milliseconds since 1970-01-01 UTC. A timer in the past fires at once. */
  readonly at?: Date | number | undefined;
}

/**
 * Timers by name; `null` cancels one. A name has 1 to 128 bytes of UTF-8. Timers with equal times
 * fire in the order of `Object.keys`, which puts names such as `'7'` first.
 */
export type Timers<Value = string | Uint8Array> = Readonly<Record<string, Timer<Value> | null>>;

/** A type of its own, so that an `OrderedMessage` with a new value still fits a typed topic. */
export interface WithTimers<Value = string | Uint8Array> {
  /** Sets, replaces or cancels timers of the group, in one commit with this message. */
  readonly timers?: Timers<Value> | undefined;
}

/** A timer that is set without a message. */
export interface ScheduledMessage<Value = string | Uint8Array> extends Timer<Value> {
  readonly group: string;
  /**
   * With a name of your own, a repeated call replaces a pending timer. Without a name, a call with
   * an `id` derives the name from the id.
   * @defaultValue a random name
   */
  readonly name?: string | undefined;
}

/** Identifies a timer within a topic. */
export interface TimerKey {
  readonly group: string;
  readonly name: string;
}

/** The timer that sent a message. */
export interface FiredTimer {
  readonly name: string;
  /** Milliseconds since 1970-01-01 UTC. */
  readonly due: number;
}

export function firedTimerOf(headers: readonly Header[]): FiredTimer | undefined {
  const timer = timerHeadersOf(headers);
  return timer && { name: timer.name.toString(), due: timer.due };
}

/** What a step can add to a timer. */
export interface TimerSharing {
  /**
   * The other subscriptions with steps also get the timer's message. Until it fires, their steps
   * can cancel or replace the timer by its name.
   * @defaultValue false
   */
  readonly shared?: boolean | undefined;
}
