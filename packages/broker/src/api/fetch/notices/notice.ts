/** What the two kinds of reads with notices share. */
import type { ReadPosition } from '@seriatim/protocol';
import type { FetchPart, FetchStream } from '../fetch-stream.ts';

/** See `FetchResponse.reset_reason`. */
export type ResetReason = 'deleted' | 'ended' | 'replaced';

/** A response, and the reader's position after it. A response without messages is a *notice*. */
export interface PositionedPart {
  readonly part: FetchPart;
  readonly position: ReadPosition;
}

/**
 * Checks a position, and reads from there. Null begins where the request says. The first part is a
 * notice. `stale` says that the position needs a new check, and so a new read.
 */
export type NoticeRead = (
  stream: FetchStream,
  given: ReadPosition | null,
  history: string,
) => AsyncGenerator<PositionedPart | 'stale', void, undefined>;

/** Before the oldest stored message of a group or a partition. It is valid in every history. */
export const BEGINNING: ReadPosition = { routeEpoch: 0, passed: 0, timestamp: 0 };

/**
 * In a group's position, it replaces the time stamp of a message that is gone. The reader may have
 * earlier messages, so a deletion is news to it. With 0, the reader knows of the deletion.
 */
export const UNKNOWN_TIMESTAMP = 1;

/** True if the position is of another topic or cluster, or older than a restore or a recovery. */
export const isForeign = (position: ReadPosition, history: string): boolean =>
  position.history !== undefined && position.history !== history;
