/** Serves a FetchRequest without `followGroup`. */
import { FETCH_FROM_EARLIEST, FETCH_FROM_LATEST, FETCH_FROM_TIME, RefusalError } from '@seriatim/protocol';
import type { GroupStay } from '../../contracts/partition.ts';
import { placeOfGroup } from '../../partition-calls/sleeping-groups.ts';
import { requirePartition, requireTopic } from '../look-up.ts';
import { fetchRecords } from './fetch.ts';
import { type FetchPart, type FetchPlace, type FetchStream, routedStay } from './fetch-stream.ts';
import { untilLed } from './until-led.ts';

/** Time for a leader to find the offset at a time, milliseconds. */
const FIND_MILLISECONDS = 5_000;
/** Time to find a sleeping group only to name its partition, milliseconds. */
const HINT_MILLISECONDS = 500;

/** Reads one partition. With a group, each response says where that group is. */
export async function* fetchPartition(stream: FetchStream): AsyncGenerator<FetchPart, void, undefined> {
  const { partition, group } = stream.request;
  const place = await firstPlace(stream);
  if (place === null) return;
  if (group === '') {
    yield* fetchRecords(stream, place);
    return;
  }
  let present = await stayIfKnown(stream);
  let hasAnswered = false;
  const named = (part: FetchPart): FetchPart => {
    present = routedStay(stream) ?? present;
    return { ...part, groupPartition: present?.partition ?? 0, groupRouteEpoch: present?.routeEpoch ?? 0 };
  };
  for await (const part of fetchRecords(stream, place)) {
    hasAnswered = true;
    yield named(part);
  }
  // Otherwise a reader of the wrong partition would take the group for empty.
  const isElsewhere = present !== undefined && present.partition !== partition;
  if (!hasAnswered && isElsewhere && place.from !== 'latest')
    yield named({ partition, baseOffset: place.offset });
}

/** Null: the stream's signal aborted. */
export async function firstPlace({ context, request, signal }: FetchStream): Promise<FetchPlace | null> {
  const { partition, offset, from, timeMs = 0 } = request;
  const place = { partition, offset: 0, routeEpoch: 0 };
  if (from === FETCH_FROM_EARLIEST) return { ...place, from: 'earliest' };
  if (from === FETCH_FROM_LATEST) return { ...place, from: 'latest' };
  if (from !== FETCH_FROM_TIME) return { ...place, from: 'offset', offset };
  const { administration, clock, state } = context;
  const view = requirePartition(requireTopic(state, request.topic), partition);
  const find = () => administration.at(view.shard).offsetAt(timeMs, clock.now() + FIND_MILLISECONDS);
  const found = await untilLed(context, view, find, signal);
  return found === null ? null : { ...place, from: 'offset', offset: found };
}

/** A read of one partition must not fail because another one can't say which groups sleep in it. */
async function stayIfKnown({ context, request }: FetchStream): Promise<GroupStay | undefined> {
  const { id } = requireTopic(context.state, request.topic);
  try {
    return await placeOfGroup(context, id, request.group, context.clock.now() + HINT_MILLISECONDS);
  } catch (error) {
    if (error instanceof RefusalError) return undefined;
    throw error;
  }
}
