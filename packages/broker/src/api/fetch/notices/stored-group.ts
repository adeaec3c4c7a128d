/** Asks the leaders what they store of a group. A quorum confirms each answer. */
import { FETCH_FROM_AFTER_SEQUENCE, type ReadPosition, RefusalError } from '@seriatim/protocol';
import type { GroupStay } from '../../../contracts/partition.ts';
import type { ReadAnswer } from '../../../partition-calls/range-codec.ts';
import { placeOfGroup } from '../../../partition-calls/sleeping-groups.ts';
import { requireTopic } from '../../look-up.ts';
import { askAboutStay, asking, type FetchStream, partitionOf, staysIn } from '../fetch-stream.ts';
import { firstOffsetOf } from '../find-sequence.ts';
import { CATCH_UP_MILLISECONDS } from '../group-fetch.ts';
import { firstMessage, lastSequenceOf, requireCurrentRoute, searchAfterSequence } from '../group-start.ts';
import { BEGINNING } from './notice.ts';

/** A group since it last began. */
export interface StoredGroup {
  /** Oldest first. The last one is `present`. */
  readonly stays: readonly GroupStay[];
  readonly present: GroupStay;
  readonly lastSequence: number;
  /** After the last deleted message that the leaders know of, or the beginning. */
  readonly afterDeleted: ReadPosition;
}

/** Null: the group does not exist. Throws NOT_READY during a move to the stay of `seen`. */
export async function storedGroup(stream: FetchStream, seen: ReadPosition): Promise<StoredGroup | null> {
  const { context, signal } = stream;
  const resuming = asking(stream, {
    from: FETCH_FROM_AFTER_SEQUENCE,
    routeEpoch: seen.routeEpoch,
    afterSequence: seen.passed,
  });
  for (let present = await presentStay(stream); present !== undefined && !signal.aborted; ) {
    const answer = await askAboutStay(stream, present);
    if (answer === null) return null;
    const stays = staysIn(answer, present);
    const lastSequence = answer.stay?.lastSequence ?? (await lastSequenceOf(resuming, stays));
    if (lastSequence !== null) {
      await requireCurrentRoute(resuming, present);
      return { stays, present, lastSequence, afterDeleted: await afterDeleted(stream, stays, answer) };
    }
    // The partition may have forgotten the stay because the group has moved on.
    await context.catchUp(context.clock.now() + CATCH_UP_MILLISECONDS);
    const newest = await presentStay(stream);
    present = newest?.routeEpoch === present.routeEpoch ? undefined : newest;
  }
  return null;
}

/** The position of the message with this sequence; null: it is not stored. */
export async function storedPosition(
  stream: FetchStream,
  { stays }: StoredGroup,
  sequence: number,
): Promise<ReadPosition | null> {
  try {
    const { place, isFound } = await searchAfterSequence(stream, stays, sequence - 1);
    const message = isFound ? (await firstMessage(stream, place, place.offset, 0)).message : null;
    if (message?.sequence !== sequence) return null;
    return { routeEpoch: place.routeEpoch, passed: sequence, timestamp: message.timestamp };
  } catch (error) {
    // A reader may begin just after damaged records.
    if (error instanceof RefusalError && error.code === 'RECORDS_DAMAGED') return null;
    throw error;
  }
}

function presentStay({ context, request }: FetchStream): Promise<GroupStay | undefined> {
  const { id } = requireTopic(context.state, request.topic);
  const deadline = context.clock.now() + CATCH_UP_MILLISECONDS;
  return placeOfGroup(context, id, request.group, deadline, { mustBeSure: true });
}

/** A deletion begins with the newest stay. So it counts at once for the earlier ones too. */
async function afterDeleted(
  stream: FetchStream,
  stays: readonly GroupStay[],
  aboutPresent: ReadAnswer,
): Promise<ReadPosition> {
  for (const stay of stays.toReversed()) {
    // A recovery has given this partition up.
    if (partitionOf(stream, stay.partition).replicas.length === 0) continue;
    const answer = stay === stays.at(-1) ? aboutPresent : await askAboutStay(stream, stay);
    const passed = await lastDeletedIn(stream, stay, answer);
    if (passed > 0) return { routeEpoch: stay.routeEpoch, passed, timestamp: 0 };
  }
  return BEGINNING;
}

/** If the leader knows only a deletion's offset, the next stored message gives its sequence. */
async function lastDeletedIn(
  stream: FetchStream,
  stay: GroupStay,
  answer: ReadAnswer | null,
): Promise<number> {
  let before = answer;
  while (before?.range.deletion !== undefined) {
    if (before.range.deletion.sequence > 0) return before.range.deletion.sequence;
    const { message } = await firstMessage(stream, stay, await firstOffsetOf(stream, stay), 0);
    // Retention or another deletion can remove messages during the search.
    const after = await askAboutStay(stream, stay);
    if (after?.range.deletion?.end === before.range.deletion.end)
      return message === null ? (before.stay?.lastSequence ?? 0) : message.sequence - 1;
    before = after;
  }
  return 0;
}
