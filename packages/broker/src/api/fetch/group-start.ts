/**
 * Finds where the read of a group begins: after a sequence, at a time, or with its last messages.
 * The leader finds a sequence. A binary search from here finds a time, and also a sequence if the
 * leader can't: both rise with the offsets of a stay.
 */
import {
  FETCH_FROM_LAST_MESSAGES,
  FETCH_FROM_TIME,
  type FetchRequest,
  missedBetween,
  RefusalError,
} from '@seriatim/protocol';
import type { GroupStatus, GroupStay } from '../../contracts/partition.ts';
import { askLeader } from '../../partition-calls/leader-call.ts';
import { FIND_GROUPS, LOOK_UP_MILLISECONDS } from '../../partition-calls/sleeping-groups.ts';
import {
  askAboutStay,
  type FetchPlace,
  type FetchStream,
  partitionOf,
  readLed,
  staysUpTo,
} from './fetch-stream.ts';
import { findSequence, firstOffsetOf } from './find-sequence.ts';
import { untilLed } from './until-led.ts';

/** Where the read of a group begins. */
export interface GroupStart {
  /** Null: with the group's first stored message. */
  readonly place: FetchPlace | null;
  /** The sequence before the first one that the reader expects; null: it expects any. */
  readonly previous: number | null;
  /** Messages up to `previous` that the reader has asked for, and that are not stored any more. */
  readonly removed: number;
}

interface Message {
  readonly offset: number;
  readonly sequence: number;
  readonly timestamp: number;
}

/** False for a group's messages up to some point, and true for all later ones. */
type IsWanted = (message: Message) => boolean;

interface Search {
  /** At the first wanted message, or at the end of the stay. */
  readonly place: FetchPlace;
  readonly isFound: boolean;
}

interface BinarySearch extends Search {
  /** The last stored message before `place`. */
  readonly before: Message | null;
}

/** Null: the stream's signal aborted. Throws OFFSET_OUT_OF_RANGE for a position beyond the last. */
export async function findStart(stream: FetchStream, present: GroupStay): Promise<GroupStart | null> {
  const { request } = stream;
  const stays = await staysUpTo(stream, present);
  if (stays === null) return null;
  if (request.from === FETCH_FROM_TIME) {
    const { timeMs = 0 } = request;
    const { place } = await searchStays(stays, async (stay) =>
      searchStay(stream, stay, ({ timestamp }) => timestamp >= timeMs, await firstOffsetOf(stream, stay)),
    );
    return { place, previous: null, removed: 0 };
  }
  await requireCurrentRoute(stream, present);
  const last = await lastSequenceOf(stream, stays);
  const previous = sequenceBefore(request, stays, last);
  const { place, isFound } = await searchAfterSequence(stream, stays, previous);
  if (isFound || last === null) return { place, previous, removed: 0 };
  return { place, previous: last, removed: missedBetween(previous, last + 1) };
}

/** A reader can know a later stay than the route does, if the group has left the route's stay. */
export async function requireCurrentRoute(stream: FetchStream, present: GroupStay): Promise<void> {
  const { from, routeEpoch } = stream.request;
  if (from === FETCH_FROM_LAST_MESSAGES || routeEpoch <= present.routeEpoch) return;
  if ((await askAboutStay(stream, present))?.stay?.isOver !== true) return;
  throw new RefusalError('NOT_READY', `the group has left route epoch ${present.routeEpoch}; try again`);
}

/** The sequence after which the read begins, in the group's present run of sequences. */
function sequenceBefore(request: FetchRequest, stays: readonly GroupStay[], last: number | null): number {
  const { afterSequence = 0, lastMessages = 0, routeEpoch } = request;
  if (request.from === FETCH_FROM_LAST_MESSAGES) return Math.max(0, (last ?? 0) - lastMessages);
  const present = (stays.at(-1) as GroupStay).routeEpoch;
  if (routeEpoch > present)
    throw new RefusalError(
      'OFFSET_OUT_OF_RANGE',
      `route epoch ${routeEpoch} is beyond the group's, ${present}`,
    );
  const hasBegunAgain = routeEpoch > 0 && stays.every((stay) => stay.routeEpoch > routeEpoch);
  if (hasBegunAgain) return 0;
  if (last === null || afterSequence <= last) return afterSequence;
  // The reader has seen this sequence, so the group has ended and begun again.
  if (routeEpoch === 0) return 0;
  const message = `sequence ${afterSequence} of route epoch ${routeEpoch} is beyond the group's last one, ${last}`;
  throw new RefusalError('OFFSET_OUT_OF_RANGE', message);
}

/** Null: the group has no record in its present stay, and no stored message. */
export async function lastSequenceOf(
  stream: FetchStream,
  stays: readonly GroupStay[],
): Promise<number | null> {
  const { request } = stream;
  const present = stays.at(-1) as GroupStay;
  const status = await statusOf(stream, present);
  if (status !== undefined) return status.lastSequence;
  // The group is being moved, or has had no message yet.
  const recorded = (await askAboutStay(stream, present))?.stay?.lastSequence;
  if (recorded !== undefined) return recorded;
  // The stay has no record. Retention may have removed later messages than those found here, and
  // the reader may have seen them.
  const isOfThisLife = stays.some(({ routeEpoch }) => routeEpoch === request.routeEpoch);
  const seen = isOfThisLife ? (request.afterSequence ?? 0) : 0;
  for (const stay of stays.toReversed()) {
    const { before } = await searchStay(stream, stay, () => false);
    if (before !== null) return Math.max(before.sequence, seen);
  }
  return null;
}

/** Undefined: the group has left this stay, or has no record in it. */
export async function statusOf(stream: FetchStream, present: GroupStay): Promise<GroupStatus | undefined> {
  const { context, followers, request, signal } = stream;
  const partition = partitionOf(stream, present.partition);
  const { shard } = partition;
  // No replica has applied this index, so the leader confirms that it leads.
  const question = { shard, applied: Number.MAX_SAFE_INTEGER, names: [Buffer.from(request.group, 'utf8')] };
  const find = () => askLeader(context, FIND_GROUPS, question, context.clock.now() + LOOK_UP_MILLISECONDS);
  const found = await untilLed(context, partition, () => followers.inTurn(shard, find, signal), signal);
  return found?.groups.find(({ routeEpoch }) => routeEpoch === present.routeEpoch);
}

/** Finds the first stored message after a sequence. */
export function searchAfterSequence(
  stream: FetchStream,
  stays: readonly GroupStay[],
  previous: number,
): Promise<Search> {
  return searchStays(stays, (stay) => searchAfter(stream, stay, previous));
}

/** Searches the stays in order. Without a wanted message, it gives the end of the last one. */
async function searchStays(
  stays: readonly GroupStay[],
  searchIn: (stay: GroupStay) => Promise<Search>,
): Promise<Search> {
  for (const stay of stays.slice(0, -1)) {
    const search = await searchIn(stay);
    if (search.isFound) return search;
  }
  return searchIn(stays.at(-1) as GroupStay);
}

async function searchAfter(stream: FetchStream, stay: GroupStay, previous: number): Promise<Search> {
  const found = await findSequence(stream, stay, Math.min(previous + 1, Number.MAX_SAFE_INTEGER));
  if (found === null) return searchStay(stream, stay, ({ sequence }) => sequence > previous);
  return { place: { ...stay, from: 'offset', offset: found.offset }, isFound: found.isFound };
}

/** The stay has no message below the offset `first`. */
async function searchStay(
  stream: FetchStream,
  stay: GroupStay,
  isWanted: IsWanted,
  first = 0,
): Promise<BinarySearch> {
  // The messages below `low` are not wanted, and those from `high` on are.
  let low = first;
  let high = Number.POSITIVE_INFINITY;
  let isFound = false;
  let before: Message | null = null;
  let end = 0;
  for (let offset = first; low < high; offset = Math.floor((low + high) / 2)) {
    const { message, highWatermark } = await firstMessage(stream, stay, offset, end);
    if (offset === first) end = highWatermark;
    high = Math.min(high, end);
    if (message === null || isWanted(message)) {
      high = offset;
      isFound ||= message !== null;
    } else {
      low = message.offset + 1;
      before = message;
    }
  }
  const offset = isFound ? low : Math.max(low, end);
  return { place: { ...stay, from: 'offset', offset }, isFound, before };
}

/**
 * The first message of a stay from an offset on. A quorum confirms the answer if `end` is 0. Other
 * answers come from a leader that has applied all offsets below `end`.
 */
export async function firstMessage(
  stream: FetchStream,
  { partition, routeEpoch }: GroupStay,
  from: number,
  end: number,
): Promise<{ readonly message: Message | null; readonly highWatermark: number }> {
  const question = { from: 'offset', bytesMax: 1, routeEpoch, waitMilliseconds: 0 } as const;
  let confirm = end === 0;
  let knownEnd = end;
  for (let next = from; ; ) {
    const answer = await readLed(stream, partitionOf(stream, partition), {
      ...question,
      offset: next,
      confirm,
    });
    if (answer === null) return { message: null, highWatermark: 0 };
    const { range, highWatermark } = answer;
    // A leader trusts its clock to tell whether it was replaced. A lower end shows that it is behind.
    confirm = !confirm && highWatermark < knownEnd;
    knownEnd = Math.max(knownEnd, highWatermark);
    if (confirm) continue;
    const [offset] = range.runOffsets;
    if (offset !== undefined) {
      const [sequence = 0] = range.runSequences;
      const [timestamp = 0] = range.runTimestampsMs;
      return { message: { offset, sequence, timestamp }, highWatermark };
    }
    if (range.nextOffset >= highWatermark) return { message: null, highWatermark };
    next = range.nextOffset;
  }
}
