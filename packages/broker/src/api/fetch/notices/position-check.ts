/** Decides whether a group's stored history continues a reader's position. */
import type { ReadPosition } from '@seriatim/protocol';
import type { FetchStream } from '../fetch-stream.ts';
import { statusOf } from '../group-start.ts';
import { isForeign, type ResetReason, UNKNOWN_TIMESTAMP } from './notice.ts';
import { type StoredGroup, storedPosition } from './stored-group.ts';

/** Gives the reason for a reset, or the position with all its parts. It must be past a message. */
export async function checkPosition(
  stream: FetchStream,
  group: StoredGroup | null,
  position: ReadPosition,
  history: string,
): Promise<ResetReason | ReadPosition> {
  const { routeEpoch, passed, timestamp = UNKNOWN_TIMESTAMP } = position;
  const needsProof = isForeign(position, history);
  if (group === null) return needsProof ? 'replaced' : 'ended';
  const reason = reasonByNumbers(group, position);
  if (reason !== null) return needsProof ? 'replaced' : reason;
  // The reader has no message that could differ.
  if (passed === group.afterDeleted.passed) return group.afterDeleted;
  const stored = await storedPosition(stream, group, passed);
  if (stored === null) {
    const holds = !needsProof || (await isLastMessage(stream, group, position));
    return holds ? { routeEpoch: routeEpoch || group.present.routeEpoch, passed, timestamp } : 'replaced';
  }
  // A position without a time stamp can name a later stay than its message has.
  const isSame =
    timestamp <= UNKNOWN_TIMESTAMP
      ? !needsProof && (routeEpoch === 0 || routeEpoch >= stored.routeEpoch)
      : timestamp === stored.timestamp && routeEpoch === stored.routeEpoch;
  return isSame ? stored : 'replaced';
}

function reasonByNumbers(
  { afterDeleted, lastSequence, present, stays }: StoredGroup,
  position: ReadPosition,
): ResetReason | null {
  const { routeEpoch, passed } = position;
  if (routeEpoch > 0 && stays.every((stay) => stay.routeEpoch > routeEpoch)) return 'ended';
  if (routeEpoch > present.routeEpoch || passed > lastSequence) return 'replaced';
  return isDeleted(position, afterDeleted.passed) ? 'deleted' : null;
}

/** True if a deletion up to this sequence is news to the reader. */
export function isDeleted({ passed, timestamp }: ReadPosition, lastDeleted: number): boolean {
  // With the time stamp 0, the reader knows already that this message is deleted.
  const firstExpected = timestamp === 0 ? passed + 1 : passed;
  return firstExpected <= lastDeleted;
}

/** A group's record keeps the time of its last message after retention has removed the message. */
async function isLastMessage(
  stream: FetchStream,
  { present }: StoredGroup,
  position: ReadPosition,
): Promise<boolean> {
  const status = await statusOf(stream, present);
  return status?.lastSequence === position.passed && status.lastTimestamp === position.timestamp;
}
