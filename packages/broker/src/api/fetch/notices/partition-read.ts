/** The read of one partition with notices. */
import { FETCH_FROM_EARLIEST, FETCH_FROM_OFFSET, type ReadPosition, RefusalError } from '@seriatim/protocol';
import type { ReadAnswer, ReadFrom } from '../../../partition-calls/range-codec.ts';
import { asking, type FetchPart, type FetchStream, partitionOf, readLed } from '../fetch-stream.ts';
import { fetchPartition, firstPlace } from '../partition-fetch.ts';
import { BEGINNING, isForeign, type NoticeRead, type PositionedPart } from './notice.ts';

/** Its only reason for a reset is `replaced`. */
export const readPartition: NoticeRead = async function* (stream, given, history) {
  const { partition, wholeTopic } = stream.request;
  const start = await firstNotice(stream, given, history);
  let { position } = start;
  const from = position === BEGINNING ? FETCH_FROM_EARLIEST : FETCH_FROM_OFFSET;
  let hasBegun = false;
  for await (const part of fetchPartition(asking(stream, { from, offset: position.passed }))) {
    // Clients take a response for progress, so a refusal of the offset must come first.
    if (!hasBegun)
      yield wholeTopic ? { ...start, part: { ...start.part, baseOffset: part.baseOffset ?? 0 } } : start;
    const isFirst = !hasBegun;
    hasBegun = true;
    const passed = offsetAfter(part);
    const timestamp = part.runTimestampsMs?.at(-1);
    const passesDeleted = position !== BEGINNING && passed > position.passed;
    if (timestamp !== undefined || passesDeleted)
      position = { partition, routeEpoch: 0, passed, timestamp: timestamp ?? 0 };
    // An empty part can also say where the group is, or how far the stream is.
    else if (!part.groupRouteEpoch && (isFirst || !wholeTopic)) continue;
    yield { part, position };
  }
  if (!hasBegun) yield start;
};

async function firstNotice(
  stream: FetchStream,
  given: ReadPosition | null,
  history: string,
): Promise<PositionedPart> {
  const { partition } = stream.request;
  const passed = await startOffset(stream, given);
  if (passed === null) return { part: { partition }, position: BEGINNING };
  const stored = await timestampBefore(stream, passed);
  if (given !== null && !(await holds(stream, given, stored, history)))
    return { part: { partition, resetReason: 'replaced' }, position: BEGINNING };
  const timestamp = stored ?? given?.timestamp ?? 0;
  return { part: { partition }, position: { partition, routeEpoch: 0, passed, timestamp } };
}

/** Null: at the oldest stored message. */
async function startOffset(stream: FetchStream, given: ReadPosition | null): Promise<number | null> {
  if (given !== null) return given.partition === undefined ? null : given.passed;
  const place = await firstPlace(stream);
  if (place === null || place.from === 'earliest') return null;
  return place.from === 'latest' ? endOf(stream) : place.offset;
}

/** `stored` is the time stamp of the message before the position, if the partition has one. */
async function holds(
  stream: FetchStream,
  position: ReadPosition,
  stored: number | undefined,
  history: string,
): Promise<boolean> {
  if (position.passed === 0) return true;
  if (stored !== undefined && position.timestamp) return stored === position.timestamp;
  return !isForeign(position, history) && position.passed <= (await endOf(stream));
}

async function timestampBefore(stream: FetchStream, offset: number): Promise<number | undefined> {
  if (offset === 0) return undefined;
  try {
    const range = (await readOne(stream, 'offset', offset - 1))?.range;
    return range?.runOffsets[0] === offset - 1 ? range.runTimestampsMs[0] : undefined;
  } catch (error) {
    // A reader may begin just after damaged records.
    if (error instanceof RefusalError && ['OFFSET_OUT_OF_RANGE', 'RECORDS_DAMAGED'].includes(error.code))
      return undefined;
    throw error;
  }
}

const endOf = async (stream: FetchStream): Promise<number> =>
  (await readOne(stream, 'latest', 0))?.highWatermark ?? 0;

function readOne(stream: FetchStream, from: ReadFrom, offset: number): Promise<ReadAnswer | null> {
  const question = { from, offset, bytesMax: 1, routeEpoch: 0, waitMilliseconds: 0, confirm: true };
  return readLed(asking(stream, { group: '' }), partitionOf(stream, stream.request.partition), question);
}

function offsetAfter({ baseOffset = 0, runLengths = [], runOffsets = [] }: FetchPart): number {
  const lastRun = runOffsets.at(-1);
  if (lastRun !== undefined) return lastRun + (runLengths.at(-1) as number);
  return runLengths.reduce((offset, length) => offset + length, baseOffset);
}
