/** Serves a FetchRequest with `notices`. See decision 065. */
import { createHash } from 'node:crypto';
import {
  FETCH_FROM_AFTER_SEQUENCE,
  FETCH_FROM_OFFSET,
  type FetchRequest,
  parsePosition,
  positionText,
  type ReadPosition,
  RefusalError,
} from '@seriatim/protocol';
import { requireTopic } from '../../look-up.ts';
import type { FetchPart, FetchStream } from '../fetch-stream.ts';
import { CATCH_UP_MILLISECONDS } from '../group-fetch.ts';
import { readGroup } from './group-read.ts';
import { readPartition } from './partition-read.ts';

const HISTORY_DIGITS = 12;

/** Yields the responses. Throws INVALID_REQUEST, and as a read without notices does. */
export async function* fetchWithNotices(stream: FetchStream): AsyncGenerator<FetchPart, void, undefined> {
  const { context, request, signal } = stream;
  const read = request.followGroup ? readGroup : readPartition;
  let position = givenPosition(request);
  for (let isStale = true; isStale && !signal.aborted; ) {
    // A node that is behind would take a valid position for one of another history.
    await context.catchUp(context.clock.now() + CATCH_UP_MILLISECONDS);
    const origin = originOf(stream);
    const history = createHash('sha256').update(origin).digest('hex').slice(0, HISTORY_DIGITS);
    isStale = false;
    try {
      for await (const next of read(stream, position, history)) {
        // After an abort, each look-up finds nothing. That is no reason for a reset.
        if (signal.aborted) return;
        if (next === 'stale' || originOf(stream) !== origin) {
          isStale = true;
          break;
        }
        const { part } = next;
        position = { ...next.position, history };
        yield part.runLengths?.length ? { ...part, history } : { ...part, position: positionText(position) };
      }
    } catch (error) {
      // A recovery can leave the stream beyond the end of its partition.
      isStale = error instanceof RefusalError && originOf(stream) !== origin;
      if (!isStale) throw error;
    }
  }
}

/** While this text stays the same, no offset of the topic is used twice. */
function originOf({ context: { state }, request }: FetchStream): string {
  return `${state.clusterId} ${state.history} ${requireTopic(state, request.topic).id}`;
}

/** Null: the reader has no position yet. */
function givenPosition(request: FetchRequest): ReadPosition | null {
  const { afterSequence = 0, followGroup, from, offset, partition, routeEpoch } = request;
  if (request.position) return checkedPosition(request.position, followGroup ? undefined : partition);
  if (from === FETCH_FROM_AFTER_SEQUENCE) return { routeEpoch, passed: afterSequence };
  if (from !== FETCH_FROM_OFFSET) return null;
  if (!followGroup) return { partition, routeEpoch: 0, passed: offset };
  throw new RefusalError(
    'INVALID_REQUEST',
    'with notices, a group has no start at an offset; set from or position',
  );
}

function checkedPosition(text: string, partition: number | undefined): ReadPosition {
  const position = parsePosition(text);
  const isBeginning = position?.passed === 0 && position.partition === undefined;
  if (position !== null && (isBeginning || position.partition === partition)) return position;
  const what = partition === undefined ? 'a group' : `partition ${partition}`;
  throw new RefusalError(
    'INVALID_REQUEST',
    `${JSON.stringify(text.slice(0, 100))} is no position of ${what}`,
  );
}
