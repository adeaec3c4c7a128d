/** Puts the records of commits beside the messages that they are about. */
import type { RecordedReply, RecordedTimer, StepRecord } from '@seriatim/protocol';
import type { Json } from './api.ts';

/** The part of a record that is shown beside one message. */
export interface RecordPart {
  readonly record: Json<StepRecord>;
  /** True beside the last of its messages on this page. Its state and emits are shown there. */
  readonly isLast: boolean;
  /** True if an earlier commit has settled this message too. */
  readonly isRepeat: boolean;
  /** True if the message may have been settled before this commit, without effects. */
  readonly isUncertain: boolean;
  readonly timers: readonly Json<RecordedTimer>[];
  readonly reply: Json<RecordedReply> | undefined;
}

/** The first message that a record is about. */
export const firstOf = ({ sequence, messages }: Json<StepRecord>): number =>
  sequence - Math.max(0, messages - 1);

/** For each of the sequences, its parts in the order of their commits. */
export function partsBySequence(
  sequences: readonly number[],
  records: readonly Json<StepRecord>[],
): ReadonlyMap<number, readonly RecordPart[]> {
  const parts = new Map(sequences.map((sequence): [number, RecordPart[]] => [sequence, []]));
  for (const record of records) {
    const own = sequences.filter((sequence) => sequence >= firstOf(record) && sequence <= record.sequence);
    const last = own.at(-1);
    const placeOf = ({ sequence }: Json<RecordedTimer>) => (own.includes(sequence) ? sequence : last);
    for (const sequence of own) {
      const earlier = parts.get(sequence) ?? [];
      // A caller gets the first reply, so a later one has had no effect.
      const replies = earlier.some(({ reply }) => reply !== undefined) ? [] : record.replies;
      const timers = record.timers.filter((timer) => placeOf(timer) === sequence);
      const isProven =
        sequence === record.sequence ||
        record.replies.some((reply) => reply.sequence <= sequence) ||
        timers.some((timer) => timer.sequence === sequence);
      earlier.push({
        record,
        isLast: sequence === last,
        isRepeat: record.messages > 0 && earlier.some((part) => part.record.messages > 0),
        isUncertain: record.hasEarlier && !isProven,
        timers,
        reply: replies.find((reply) => reply.sequence === sequence),
      });
    }
  }
  return parts;
}
