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
    const previous = this.#sequenceBefore(part);
    const removedMessages = previous === null ? 0 : missedBetween(previous, runSequences[0] as number);
    this.#previous = (runSequences.at(-1) as number) + (runLengths.at(-1) as number) - 1;
    this.#routeEpoch = part.routeEpoch;
    return { ...part, removedMessages };
  }

  /** Reports a stay's last messages if they are missing. No later message shows such a gap. */
  gapAtEnd({ stayEnd, ...part }: FetchPart): FetchPart[] {
    const previous = this.#sequenceBefore(part);
    if (stayEnd === undefined || previous === null) return [];
    const { lastSequence } = stayEnd;
    // The leader has looked at the stay before it read the range, so the read can be ahead.
    const isAhead = part.routeEpoch === this.#routeEpoch && previous > lastSequence;
    if (isAhead || previous === lastSequence) return [];
    const removedMessages = missedBetween(previous, lastSequence + 1);
    this.#previous = lastSequence;
    this.#routeEpoch = part.routeEpoch;
    return [{ ...part, removedMessages, passedSequence: lastSequence }];
  }

  /** True if the group may have ended and begun again between the last sequence and this part. */
  mayHaveBegunAgain({ firstRouteEpoch, routeEpoch }: FetchPart): boolean {
    return this.#isLaterStay(firstRouteEpoch ?? routeEpoch);
  }

  /** The sequence from which to count. It is 0 if the group has ended and begun again. */
  #sequenceBefore({ firstRouteEpoch }: FetchPart): number | null {
    return this.#isLaterStay(firstRouteEpoch) ? 0 : this.#previous;
  }

  #isLaterStay(routeEpoch: number | undefined): boolean {
    return routeEpoch !== undefined && this.#routeEpoch !== undefined && this.#routeEpoch < routeEpoch;
  }
}
