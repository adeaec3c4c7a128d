/** Says when the leader must look at lasting records again, without reading them. */
import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import type { LastingParts } from './lasting-parts.ts';
import { NEVER } from './timers/due-tree.ts';
import { isPending } from './timers/timer-list.ts';

/** Lower bounds for some records. Each is {@link NEVER} if no record has such a value. */
export interface RecordBounds {
  /** The first log entry that they need: their oldest state, or else their sleep command. */
  readonly firstIndex: number;
  /** The earliest time at which one of their timers is due. */
  readonly firstDue: number;
  /**
   * The earliest time from which a stay of a moved group counts its age. Only a leader can find out
   * whether such a stay may end, because it must ask other partitions. So it wakes the stay for a
   * *review* when retention should have removed a message of that time.
   */
  readonly firstMoved: number;
}

/** The bounds of the records that still sleep in a command, after a lastingWake command. */
export interface NewBounds extends RecordBounds {
  readonly index: number;
  /** The leader's applied index. No earlier entry has cleared a part of these records. */
  readonly checkedAt: number;
}

/** The times in the head of a lastingSleep command. */
export interface SleepTimes {
  readonly timestamp: number;
  /** A stay with an older last message has had a review. Its age counts from this sleep. */
  readonly reviewedBefore: number;
}

/** The shortest time between two reviews of a stay, however short the retention is. */
export const REVIEW_PAUSE_MILLISECONDS = 10_000;

export const NO_BOUNDS: RecordBounds = { firstIndex: NEVER, firstDue: NEVER, firstMoved: NEVER };

/** The bounds of one record of the sleep command at `index`. */
export function boundsOf(
  { index, lastTimestamp }: { readonly index: number; readonly lastTimestamp: number },
  { isFormer, states, timers }: LastingParts,
  { timestamp, reviewedBefore }: SleepTimes,
): RecordBounds {
  // A present stay with a value or a timer can't end. Without these, it lasts because it has moved.
  const mayEnd = isFormer || (timers.length === 0 && states.every(({ length }) => length === 0));
  // Retention can be late, and a wrong clock can have stamped the message with a future time.
  const isFirstReview = reviewedBefore <= lastTimestamp && lastTimestamp <= timestamp;
  const since = isFirstReview ? lastTimestamp : timestamp + REVIEW_PAUSE_MILLISECONDS;
  return {
    firstIndex: states.reduce((first, state) => Math.min(first, state.index), index),
    firstDue: timers.find(isPending)?.due ?? NEVER,
    firstMoved: mayEnd ? since : NEVER,
  };
}

export const lowerBounds = (a: RecordBounds, b: RecordBounds): RecordBounds => ({
  firstIndex: Math.min(a.firstIndex, b.firstIndex),
  firstDue: Math.min(a.firstDue, b.firstDue),
  firstMoved: Math.min(a.firstMoved, b.firstMoved),
});

/** Three varints: each bound + 1, or 0 for {@link NEVER}. */
export function writeBounds(writer: ByteWriter, { firstIndex, firstDue, firstMoved }: RecordBounds): void {
  for (const bound of [firstIndex, firstDue, firstMoved]) writer.varint(bound === NEVER ? 0 : bound + 1);
}

export function readBounds(reader: ByteReader): RecordBounds {
  const next = (): number => (reader.varint() || NEVER) - 1;
  return { firstIndex: next(), firstDue: next(), firstMoved: next() };
}
