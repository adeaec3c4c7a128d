/** Checks a FetchRequest, and serves it from its partition, or from all stays of its group. */
import {
  FETCH_FROM_AFTER_SEQUENCE,
  FETCH_FROM_EARLIEST,
  FETCH_FROM_LAST_MESSAGES,
  FETCH_FROM_LATEST,
  FETCH_FROM_TIME,
  type FetchRequest,
  RefusalError,
} from '@seriatim/protocol';
import type { GroupStay } from '../../contracts/partition.ts';
import { placeOfGroup } from '../../partition-calls/sleeping-groups.ts';
import { requirePartition, requireTopic } from '../look-up.ts';
import { fetchRecords } from './fetch.ts';
import { encodePart, type FetchPart, type FetchPlace, type FetchStream, routedStay } from './fetch-stream.ts';
import { fetchGroup } from './group-fetch.ts';
import { untilLed } from './until-led.ts';

/** Most bytes in one response; the transport's limit is twice that. */
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024;
/** Time for a leader to find the offset at a time, milliseconds. */
const FIND_MILLISECONDS = 5_000;
/** Time to find a sleeping group only to name its partition, milliseconds. */
const HINT_MILLISECONDS = 500;

/** Yields the responses. Throws INVALID_REQUEST, INVALID_GROUP, and like {@link fetchRecords}. */
export async function* serveFetch(stream: FetchStream): AsyncGenerator<Buffer, void, undefined> {
  const { context, request } = stream;
  checkRequest(request, context.limits.groupBytesMax);
  const parts = request.followGroup ? fetchGroup(stream) : fetchPartition(stream);
  for await (const part of parts) yield encodePart(part);
}

/** Reads one partition. With a group, each response says where that group is. */
async function* fetchPartition(stream: FetchStream): AsyncGenerator<FetchPart, void, undefined> {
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
async function firstPlace({ context, request, signal }: FetchStream): Promise<FetchPlace | null> {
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

function checkRequest(request: FetchRequest, groupBytesMax: number): void {
  const { from, group, followGroup, responseBytes } = request;
  const bytes = Buffer.byteLength(group);
  if (bytes > groupBytesMax)
    throw new RefusalError(
      'INVALID_GROUP',
      `the group to read has ${bytes} bytes, the limit is ${groupBytesMax}`,
    );
  if (from < 0 || from > FETCH_FROM_LAST_MESSAGES) {
    const known = '0 (offset), 1 (earliest), 2 (latest), 3 (time), 4 (after sequence), 5 (last messages)';
    throw invalid(`from is ${from}; known are ${known}`);
  }
  if (followGroup && group === '') throw invalid('follow_group needs a group');
  if (!followGroup && (from === FETCH_FROM_AFTER_SEQUENCE || from === FETCH_FROM_LAST_MESSAGES))
    throw invalid('a start after a sequence, or with the last messages, needs follow_group');
  if (responseBytes > RESPONSE_BYTES_MAX)
    throw invalid(`response_bytes is ${responseBytes}, the limit is ${RESPONSE_BYTES_MAX}`);
}

const invalid = (message: string): RefusalError => new RefusalError('INVALID_REQUEST', message);
