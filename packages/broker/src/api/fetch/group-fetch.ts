/**
 * Reads a group in the order of its sequences, wherever its messages are stored. Each move begins a
 * *stay* in another partition, with a higher route epoch. The stays are read one after the other.
 */
import {
  FETCH_FROM_EARLIEST,
  FETCH_FROM_LATEST,
  FETCH_FROM_OFFSET,
  type FetchRequest,
} from '@seriatim/protocol';
import type { GroupStay } from '../../contracts/partition.ts';
import { placeOfGroup } from '../../partition-calls/sleeping-groups.ts';
import { pauseUnless } from '../../runtime/deadline.ts';
import { requireTopic } from '../look-up.ts';
import { fetchRecords, ROUTE_MILLISECONDS } from './fetch.ts';
import { type FetchPart, type FetchPlace, type FetchStream, routedStay, staysUpTo } from './fetch-stream.ts';
import { firstOffsetOf } from './find-sequence.ts';
import { GapCounter } from './gap-counter.ts';
import { findStart, type GroupStart } from './group-start.ts';

/** Time to bring the route table up to date, milliseconds. */
export const CATCH_UP_MILLISECONDS = 5_000;
/** The read begins with the group's first stored message, whenever that comes. */
const AT_FIRST: GroupStart = { place: null, previous: 0, removed: 0 };

/** Yields the responses to a request with `followGroup`. Throws as {@link fetchRecords} does. */
export async function* fetchGroup(stream: FetchStream): AsyncGenerator<FetchPart, void, undefined> {
  const { request, signal } = stream;
  const start = await startOf(stream);
  yield* removedAt(start);
  // An empty response says that the stream begins before the group's first message.
  if (start === AT_FIRST && !request.untilEnd) yield {};
  const gaps = new GapCounter(start);
  let pendingEnd: FetchPart | null = null;
  for await (const part of fetchStays(stream, start.place)) {
    // A gap that spans several stays gets one report, in the last of them.
    pendingEnd = part.stayEnd?.hasLeft ? part : null;
    if (part.stayEnd !== undefined) {
      if (pendingEnd === null) yield* gaps.gapAtEnd(part);
    } else if (part.runLengths?.length) yield gaps.withGap(part);
    else yield* positionAt(request, start, part, gaps);
  }
  // A read to the end can stop in a stay that the group is leaving.
  if (pendingEnd !== null && !signal.aborted) yield* gaps.gapAtEnd(pendingEnd);
}

/** Reads one stay after the other, from `first` on. Null begins with the oldest stay. */
export async function* fetchStays(
  stream: FetchStream,
  first: FetchPlace | null,
): AsyncGenerator<FetchPart, void, undefined> {
  for (let place = first, after = 0; !stream.signal.aborted; place = null) {
    place ??= await nextPlace(stream, after);
    if (place === null) return;
    const hasLeft = yield* fetchRecords(stream, place);
    if (!hasLeft) return;
    after = place.routeEpoch;
  }
}

/** The response for an empty part, which tells the reader where to continue after a break. */
function positionAt(
  { from }: FetchRequest,
  start: GroupStart,
  part: FetchPart,
  gaps: GapCounter,
): FetchPart[] {
  // The reader keeps the beginning as its position, so that a new stream counts from there too.
  // `{}` stands for the beginning. For AT_FIRST, the stream has sent it already.
  if (gaps.previous === 0) return start === AT_FIRST ? [] : [{}];
  // The reader keeps its old position, so that a new stream also sees the group begin again.
  if (gaps.mayHaveBegunAgain(part)) return [];
  // Send the sequence only if `findStart` has checked it against this stay.
  const isOfThisStay = from !== FETCH_FROM_OFFSET && part.routeEpoch === start.place?.routeEpoch;
  return [isOfThisStay ? { ...part, passedSequence: gaps.previous ?? 0 } : part];
}

/** The response that reports the removed messages of a start, if it has any. */
function removedAt({ place, previous, removed }: GroupStart): FetchPart[] {
  if (place === null || removed === 0) return [];
  const { partition, routeEpoch, offset } = place;
  return [
    { partition, routeEpoch, baseOffset: offset, removedMessages: removed, passedSequence: previous ?? 0 },
  ];
}

/** Where the request says that it begins. */
async function startOf(stream: FetchStream): Promise<GroupStart> {
  const { context, request, signal } = stream;
  const { from, partition, offset, routeEpoch, afterSequence } = request;
  const at = (place: FetchPlace, previous: number | null): GroupStart => ({ place, previous, removed: 0 });
  if (from === FETCH_FROM_EARLIEST) return AT_FIRST;
  if (from === FETCH_FROM_OFFSET)
    return routeEpoch === 0
      ? AT_FIRST
      : at({ partition, from: 'offset', offset, routeEpoch }, afterSequence || null);
  // An old route would lead to messages that are not new.
  await context.catchUp(context.clock.now() + CATCH_UP_MILLISECONDS);
  const present = signal.aborted ? null : await presentStay(stream);
  if (present === null) return AT_FIRST;
  if (from === FETCH_FROM_LATEST) return at({ ...present, from: 'latest', offset: 0 }, null);
  return (await findStart(stream, present)) ?? AT_FIRST;
}

/** The group's first stay after a route epoch; null: there is none, or `signal` aborted. */
async function nextPlace(stream: FetchStream, after: number): Promise<FetchPlace | null> {
  const present = await newerRoute(stream, after);
  const stays = present && (await staysUpTo(stream, present));
  const next = stays?.find(({ routeEpoch }) => routeEpoch > after);
  if (next === undefined) return null;
  const offset = await firstOffsetOf(stream, next);
  return { ...next, from: offset === 0 ? 'earliest' : 'offset', offset };
}

/**
 * Waits until the group has a route with a higher epoch. With `untilEnd`, resolves with null if it
 * has none now.
 */
async function newerRoute(stream: FetchStream, after: number): Promise<GroupStay | null> {
  const { context, followers, request, signal } = stream;
  const { clock, state } = context;
  let searched: unknown;
  const newer = async (): Promise<GroupStay | null> => {
    const { id } = requireTopic(state, request.topic);
    // A search can find something new only after more groups have gone to sleep.
    if (routedStay(stream) === undefined && state.sleepProgress(id) === searched) return null;
    searched = state.sleepProgress(id);
    const route = await presentStay(stream);
    return route !== null && route.routeEpoch > after ? route : null;
  };
  if (request.untilEnd) {
    return (await newer()) ?? context.catchUp(clock.now() + CATCH_UP_MILLISECONDS).then(newer);
  }
  const watched = { group: request.group, shard: null, topic: requireTopic(state, request.topic).id };
  const watch = followers.watch(watched, signal);
  try {
    while (!signal.aborted) {
      watch.reset();
      // An old route goes away or changes soon. That wakes no watch.
      const hasRoute = routedStay(stream) !== undefined;
      const route = await newer();
      if (route !== null) return route;
      await (hasRoute ? pauseUnless(clock, ROUTE_MILLISECONDS, signal) : watch.changed());
    }
    return null;
  } finally {
    watch.close();
  }
}

/** Where the group is, as this node knows it. Rejects with UNKNOWN_TOPIC or NOT_READY. */
async function presentStay({ context, request: { topic, group } }: FetchStream): Promise<GroupStay | null> {
  return (await placeOfGroup(context, requireTopic(context.state, topic).id, group)) ?? null;
}
