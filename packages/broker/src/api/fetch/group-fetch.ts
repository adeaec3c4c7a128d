/**
 * Reads a group in the order of its sequences, wherever its messages are stored. Each move begins a
 * *stay* in another partition, with a higher route epoch. The stays are read one after the other.
 */
import { encodeFetchResponse, type FetchRequest, RefusalError } from '@seriatim/protocol';
import { routeOf } from '../../contracts/cluster.ts';
import type { GroupStay } from '../../contracts/partition.ts';
import { placeOfGroup } from '../../partition-calls/sleeping-groups.ts';
import type { ApiContext } from '../context.ts';
import { requirePartition, requireTopic } from '../look-up.ts';
import { type FetchPlace, fetchRecords, placeOf, untilLed } from './fetch.ts';

/** Pause before the route table is read again for a group without a new route, milliseconds. */
const ROUTE_MILLISECONDS = 50;
/** Time to bring the route table up to date, milliseconds. */
const CATCH_UP_MILLISECONDS = 5_000;

/**
 * Yields the responses to one FetchRequest, from its partition or from all that its group has been
 * in. Throws as {@link fetchRecords} does.
 */
export async function* serveFetch(
  context: ApiContext,
  request: FetchRequest,
  signal: AbortSignal,
  responseBytesMax: () => number,
): AsyncGenerator<Buffer, void, undefined> {
  const begin = placeOf(context, request);
  if (!request.followGroup) {
    yield* fetchRecords(context, request, begin, signal, responseBytesMax);
    return;
  }
  if (request.group === '') throw new RefusalError('INVALID_REQUEST', 'follow_group needs a group');
  let place = await firstPlace(context, request, begin, signal);
  if (place === null && !request.untilEnd) yield beforeAll();
  for (let after = 0; !signal.aborted; place = null) {
    place ??= await nextPlace(context, request, after, signal);
    if (place === null) return;
    const hasLeft = yield* fetchRecords(context, request, place, signal, responseBytesMax);
    if (!hasLeft) return;
    after = place.routeEpoch;
  }
}

/** Where the request says that it begins; null: with the group's first message. */
async function firstPlace(
  context: ApiContext,
  request: FetchRequest,
  { from, partition, offset }: FetchPlace,
  signal: AbortSignal,
): Promise<FetchPlace | null> {
  const { routeEpoch } = request;
  if (from === 'offset') return routeEpoch === 0 ? null : { partition, from, offset, routeEpoch };
  if (from === 'earliest') return null;
  // An old route would lead to messages that are not new.
  await context.catchUp(context.clock.now() + CATCH_UP_MILLISECONDS);
  const route = signal.aborted ? null : await presentStay(context, request);
  return route === null ? null : { ...route, from, offset: 0 };
}

/** The group's first stay after a route epoch; null: there is none, or `signal` aborted. */
async function nextPlace(
  context: ApiContext,
  request: FetchRequest,
  after: number,
  signal: AbortSignal,
): Promise<FetchPlace | null> {
  const present = await newerRoute(context, request, after, signal);
  if (present === null) return null;
  const question = {
    from: 'earliest',
    offset: 0,
    bytesMax: 1,
    group: request.group,
    routeEpoch: present.routeEpoch,
    waitMilliseconds: 0,
    // A new leader may not know yet that the group has arrived.
    confirm: true,
  } as const;
  const partition = requirePartition(requireTopic(context.state, request.topic), present.partition);
  const answer = await untilLed(context, partition, question, signal);
  if (answer === null) return null;
  const earlier = answer.stay?.earlier.find(({ routeEpoch }) => routeEpoch > after);
  const { partition: number, routeEpoch } = earlier ?? present;
  return { partition: number, routeEpoch, from: 'earliest', offset: 0 };
}

/**
 * Waits until the group has a route with a higher epoch. With `untilEnd`, resolves with null if it
 * has none now.
 */
async function newerRoute(
  context: ApiContext,
  request: FetchRequest,
  after: number,
  signal: AbortSignal,
): Promise<GroupStay | null> {
  const { clock, state } = context;
  let searched: unknown;
  const newer = async (): Promise<GroupStay | null> => {
    const { id } = requireTopic(state, request.topic);
    // A search can find something new only after more groups have gone to sleep.
    if (routeOf(state, id, request.group) === undefined && state.sleepProgress(id) === searched) return null;
    searched = state.sleepProgress(id);
    const route = await presentStay(context, request);
    return route !== null && route.routeEpoch > after ? route : null;
  };
  let route = await newer();
  if (route === null && request.untilEnd) {
    await context.catchUp(clock.now() + CATCH_UP_MILLISECONDS);
    return newer();
  }
  for (; route === null && !signal.aborted; route = await newer()) {
    await new Promise<void>((resolve) => clock.after(ROUTE_MILLISECONDS, resolve));
  }
  return route;
}

/** Where the group is, as this node knows it. Rejects with UNKNOWN_TOPIC or NOT_READY. */
async function presentStay(context: ApiContext, { topic, group }: FetchRequest): Promise<GroupStay | null> {
  return (await placeOfGroup(context, requireTopic(context.state, topic).id, group)) ?? null;
}

/** Says that a stream begins before the group's first message. */
const beforeAll = (): Buffer => encodeFetchResponse({}, []);
