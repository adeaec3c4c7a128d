/**
 * The Fetch RPC: ranges of one partition's records, from an offset on, until the reader leaves
 * or the end it asked for. See group-fetch.ts for a group that is followed over partitions.
 */
import {
  ERRORS,
  encodeFetchResponse,
  FETCH_FROM_EARLIEST,
  FETCH_FROM_LATEST,
  FETCH_FROM_OFFSET,
  FETCH_RESPONSE_BYTES_DEFAULT,
  type FetchRequest,
  RefusalError,
} from '@seriatim/protocol';
import type { PartitionView } from '../../contracts/cluster.ts';
import type { ReadAnswer, ReadFrom } from '../../partition-calls/range-codec.ts';
import { cutRange, readFromLeader } from '../../partition-calls/read-range.ts';
import { timeSlices } from '../../runtime/time-slices.ts';
import type { ApiContext } from '../context.ts';
import { requirePartition, requireTopic } from '../look-up.ts';
import { withoutGaps } from './without-gaps.ts';

/**
 * A question waits this long at the end of a partition, milliseconds. Then it is asked again, since
 * the partition may have another leader.
 */
const WAIT_MILLISECONDS = 1_000;
/** How long a stream waits for a leader before it ends with an error, milliseconds. */
const LEADERLESS_MILLISECONDS = 5_000;
const RETRY_MILLISECONDS = 25;
/** Hundreds of readers can be beyond the leader's limit. Their retries must not add to its load. */
const OVERLOADED_RETRY_MILLISECONDS = 500;
/** Most bytes in one response; the transport's limit is twice that. */
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024;

/** Where to read in one partition. */
export interface FetchPlace {
  readonly partition: number;
  readonly from: ReadFrom;
  /** Used only if `from` is `offset`. */
  readonly offset: number;
  /** Not 0: only records of the group in this epoch of its route. */
  readonly routeEpoch: number;
}

/** Where a request begins. Throws INVALID_REQUEST, INVALID_GROUP. */
export function placeOf(context: ApiContext, request: FetchRequest): FetchPlace {
  checkGroup(context, request.group);
  const { partition, offset } = request;
  return { partition, from: startOf(request), offset, routeEpoch: 0 };
}

/**
 * Yields the responses to one FetchRequest from one partition. Reads each one only after the
 * previous one was taken, so a slow reader costs no memory. Ends at the end of the partition if
 * `untilEnd` is set, or when `signal` aborts. Returns true if it ends because the group has left
 * the partition. Throws a {@link RefusalError}: UNKNOWN_TOPIC, UNKNOWN_PARTITION,
 * OFFSET_OUT_OF_RANGE, …
 */
export async function* fetchRecords(
  context: ApiContext,
  request: FetchRequest,
  place: FetchPlace,
  signal: AbortSignal,
  responseBytesMax: () => number,
): AsyncGenerator<Buffer, boolean, undefined> {
  const topic = requireTopic(context.state, request.topic);
  const partition = requirePartition(topic, place.partition);
  const bytesMax = responseBytes(request);
  let { from, offset } = place;
  let end = Number.POSITIVE_INFINITY;
  let first = true;
  const slices = timeSlices(context.clock, 'records');
  while (!signal.aborted && offset < end) {
    if (slices.over) await slices.next();
    // Answer at once, if need be without messages. So the reader knows that it was heard. If the
    // stream breaks before the first message, the reader continues from the offset in this answer.
    const pins = first && !request.untilEnd;
    const question = {
      from,
      offset,
      bytesMax: Math.floor(Math.min(bytesMax, responseBytesMax())),
      group: request.group,
      routeEpoch: place.routeEpoch,
      waitMilliseconds: request.untilEnd || pins ? 0 : WAIT_MILLISECONDS,
      confirm: first && (request.untilEnd || from === 'latest'),
    };
    const answer = await untilLed(context, partition, question, signal);
    if (answer === null) return false;
    if (slices.over) await slices.next();
    const hasLeft = answer.stay?.isOver === true;
    if (first && request.untilEnd && !hasLeft) end = answer.highWatermark;
    first = false;
    from = 'offset';
    const range = cutRange(answer.range, end);
    // With a group filter, an empty range can still move on. One that does not move is the end.
    offset = range.nextOffset;
    if (range.runLengths.length > 0 || pins) {
      for (const part of request.group === '' ? withoutGaps(range) : [range])
        yield encode(request, place, answer.highWatermark, part);
    } else if (!hasLeft && request.untilEnd && answer.range.nextOffset === answer.range.baseOffset)
      return false;
    if (hasLeft && offset >= answer.highWatermark) return true;
  }
  return false;
}

/**
 * Asks until a leader answers, or no leader was found for {@link LEADERLESS_MILLISECONDS}. A node
 * without a quorum asks only once. Null: `signal` aborted.
 */
export async function untilLed(
  context: ApiContext,
  partition: PartitionView,
  question: Parameters<typeof readFromLeader>[2],
  signal: AbortSignal,
): Promise<ReadAnswer | null> {
  const { clock, fitness, state } = context;
  const giveUp = clock.now() + LEADERLESS_MILLISECONDS;
  while (!signal.aborted) {
    let pause = RETRY_MILLISECONDS;
    try {
      return await readFromLeader(context, partition, question, signal);
    } catch (error) {
      if (!(error instanceof RefusalError) || !ERRORS[error.code].retryable) throw error;
      if (clock.now() >= giveUp || fitness.trouble === 'no-quorum') throw error;
      if (error.code === 'OVERLOADED') pause = OVERLOADED_RETRY_MILLISECONDS;
    }
    if (state.shardOwner(partition.shard) === undefined) {
      throw new RefusalError('UNKNOWN_TOPIC', 'the topic was deleted');
    }
    await new Promise<void>((resolve) => clock.after(pause, resolve));
  }
  return null;
}

function encode(
  request: FetchRequest,
  { partition, routeEpoch }: FetchPlace,
  highWatermark: number,
  range: ReadAnswer['range'],
): Buffer {
  // Without a filter the offsets have no gaps, so the response leaves them out.
  const runOffsets = request.group === '' ? [] : range.runOffsets;
  const columns = { ...range, partition, highWatermark, runOffsets, routeEpoch };
  return encodeFetchResponse(columns, range.body);
}

function startOf(request: FetchRequest): ReadFrom {
  switch (request.from) {
    case FETCH_FROM_OFFSET:
      return 'offset';
    case FETCH_FROM_EARLIEST:
      return 'earliest';
    case FETCH_FROM_LATEST:
      return 'latest';
    default:
      throw new RefusalError(
        'INVALID_REQUEST',
        `from is ${request.from}; known are 0 (offset), 1 (earliest), 2 (latest)`,
      );
  }
}

function responseBytes(request: FetchRequest): number {
  if (request.responseBytes === 0) return FETCH_RESPONSE_BYTES_DEFAULT;
  if (request.responseBytes <= RESPONSE_BYTES_MAX) return request.responseBytes;
  throw new RefusalError(
    'INVALID_REQUEST',
    `response_bytes is ${request.responseBytes}, the limit is ${RESPONSE_BYTES_MAX}`,
  );
}

function checkGroup(context: ApiContext, group: string): void {
  const bytes = Buffer.byteLength(group);
  if (bytes <= context.limits.groupBytesMax) return;
  throw new RefusalError(
    'INVALID_GROUP',
    `the group to read has ${bytes} bytes, the limit is ${context.limits.groupBytesMax}`,
  );
}
