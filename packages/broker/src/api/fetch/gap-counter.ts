import { missedBetween } from '@seriatim/protocol';
import type { FetchPart } from './fetch-stream.ts';
import type { GroupStart } from './group-start.ts';

/** Counts the messages that the read of a group leaves out, because they are removed. */
export class GapCounter {
  /** The last sequence that the read has given or reported; null: it is not known. */
  #previous: number | null;
  /** The stay in which the read has reached that sequence. */
  #routeEpoch: number | undefined;

  constructor({ previous, place }: GroupStart) {
    this.#previous = previous;
    this.#routeEpoch = place?.routeEpoch;
  }

  get previous(): number | null {
    return this.#previous;
  }

  /** Adds the number of messages that are missing before a part. The part must have messages. */
  withGap(part: FetchPart): FetchPart {
    const { runSequences = [], runLengths = [] } = part;
    const removedMessages =
      this.#previous === null ? 0 : missedBetween(this.#previous, runSequences[0] as number);
    this.#previous = (runSequences.at(-1) as number) + (runLengths.at(-1) as number) - 1;
    this.#routeEpoch = part.routeEpoch;
    return { ...part, removedMessages };
  }

  /** Reports a stay's last messages if they are missing. No later message shows such a gap. */
  gapAtEnd({ stayEnd, ...part }: FetchPart): FetchPart[] {
    if (stayEnd === undefined || this.#previous === null) return [];
    const { lastSequence } = stayEnd;
    // The leader has looked at the stay before it read the range, so the read can be ahead.
    const isAhead = part.routeEpoch === this.#routeEpoch && this.#previous > lastSequence;
    if (isAhead || this.#previous === lastSequence) return [];
    const removedMessages = missedBetween(this.#previous, lastSequence + 1);
    this.#previous = lastSequence;
    this.#routeEpoch = part.routeEpoch;
    return [{ ...part, removedMessages, passedSequence: lastSequence }];
  }
}
