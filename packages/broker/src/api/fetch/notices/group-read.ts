/** The read of a group with notices. */
import {
  FETCH_FROM_LAST_MESSAGES,
  FETCH_FROM_LATEST,
  FETCH_FROM_TIME,
  type ReadPosition,
} from '@seriatim/protocol';
import type { FetchPart, FetchStream } from '../fetch-stream.ts';
import { fetchStays } from '../group-fetch.ts';
import { findStart, firstMessage, searchAfterSequence } from '../group-start.ts';
import { BEGINNING, type NoticeRead, type PositionedPart, UNKNOWN_TIMESTAMP } from './notice.ts';
import { checkPosition, isDeleted } from './position-check.ts';
import { type StoredGroup, storedGroup, storedPosition } from './stored-group.ts';

/** It checks the position again if a part shows a deletion, or is of another stay. */
export const readGroup: NoticeRead = async function* (stream, given, history) {
  const group = await storedGroup(stream, given ?? BEGINNING);
  const start = await firstNotice(stream, group, given, history);
  let { position } = start;
  const first = group && (await searchAfterSequence(stream, group.stays, position.passed)).place;
  yield start;
  /** The end of the deletion in the position's stay, if the reader has no message below it. */
  let checkedEnd = 0;
  for await (const part of fetchStays(stream, first)) {
    const { deletion, routeEpoch, runOffsets = [], stayEnd } = part;
    if (runOffsets.length === 0 && stayEnd === undefined) continue;
    const deletedEnd = deletion?.end ?? 0;
    const mayBeDeleted = deletion?.sequence
      ? isDeleted(position, deletion.sequence)
      : deletedEnd > checkedEnd;
    const isInDoubt = mayBeDeleted || routeEpoch !== position.routeEpoch;
    if (isInDoubt && !(await stillHolds(stream, position, history))) {
      yield 'stale';
      return;
    }
    // A deletion during the read can cover the messages of this very part.
    checkedEnd = (runOffsets[0] ?? deletedEnd) < deletedEnd ? 0 : deletedEnd;
    for (const next of partsAfter(position, part)) {
      position = next.position;
      yield next;
    }
  }
};

async function firstNotice(
  stream: FetchStream,
  group: StoredGroup | null,
  given: ReadPosition | null,
  history: string,
): Promise<PositionedPart> {
  if (given !== null && given.passed > 0) {
    const result = await checkPosition(stream, group, given, history);
    if (typeof result !== 'string') return { part: {}, position: result };
    return { part: { resetReason: result }, position: group?.afterDeleted ?? BEGINNING };
  }
  if (group === null) return { part: {}, position: BEGINNING };
  const { afterDeleted, present } = group;
  const passed = given === null ? await sequenceBeforeStart(stream, group) : 0;
  if (passed <= afterDeleted.passed)
    return { part: { removedMessages: afterDeleted.passed - passed }, position: afterDeleted };
  const stored = await storedPosition(stream, group, passed);
  return {
    part: {},
    position: stored ?? { routeEpoch: present.routeEpoch, passed, timestamp: UNKNOWN_TIMESTAMP },
  };
}

async function sequenceBeforeStart(
  stream: FetchStream,
  { lastSequence, present }: StoredGroup,
): Promise<number> {
  const { from, lastMessages = 0 } = stream.request;
  if (from === FETCH_FROM_LATEST) return lastSequence;
  if (from === FETCH_FROM_LAST_MESSAGES) return Math.max(0, lastSequence - lastMessages);
  if (from !== FETCH_FROM_TIME) return 0;
  const place = (await findStart(stream, present))?.place;
  const message = place && (await firstMessage(stream, place, place.offset, 0)).message;
  return message ? message.sequence - 1 : lastSequence;
}

async function stillHolds(stream: FetchStream, position: ReadPosition, history: string): Promise<boolean> {
  if (position.passed === 0) return true;
  const group = await storedGroup(stream, position);
  return typeof (await checkPosition(stream, group, position, history)) !== 'string';
}

/** A notice of the messages that are missing before a part, and then its own messages. */
function* partsAfter(position: ReadPosition, part: FetchPart): Generator<PositionedPart> {
  const { routeEpoch = 0, runLengths = [], runSequences = [], runTimestampsMs = [], stayEnd } = part;
  const [first] = runSequences;
  const before = first === undefined ? (stayEnd?.lastSequence ?? 0) : first - 1;
  const removedMessages = before - position.passed;
  const timestamp = before === part.deletion?.sequence ? 0 : UNKNOWN_TIMESTAMP;
  if (removedMessages > 0)
    yield { part: { removedMessages }, position: { routeEpoch, passed: before, timestamp } };
  if (first === undefined) return;
  const passed = (runSequences.at(-1) as number) + (runLengths.at(-1) as number) - 1;
  yield { part, position: { routeEpoch, passed, timestamp: runTimestampsMs.at(-1) } };
}
