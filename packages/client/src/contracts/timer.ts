import { type Header, type MessageContent, TIMER_DUE_HEADER, TIMER_HEADER } from '@seriatim/protocol';
import type { Duration } from './arguments.ts';

/** A message of up to 16 KiB that the broker appends later. Give either `after` or `at`. */
export interface Timer<Value = string | Uint8Array> extends Omit<MessageContent, 'value'> {
  readonly value: Value;
  /** The time from when the broker accepts the timer; up to 3,660 days. Below 0, it counts as 0. */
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
  /** Default: a random name. With a name of your own, a repeated call replaces a pending timer. */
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

/** The last header of each name counts, because the broker adds its own behind the producer's. */
export function firedTimerOf(headers: readonly Header[]): FiredTimer | undefined {
  const name = headers.findLast((header) => header.name === TIMER_HEADER)?.value.toString();
  if (name === undefined) return undefined;
  const due = headers.findLast((header) => header.name === TIMER_DUE_HEADER)?.value.toString() ?? '';
  return /^\d{1,15}$/.test(due) ? { name, due: Number(due) } : undefined;
}
