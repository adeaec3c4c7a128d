/** Reads stretches of records from the leader of a partition. */
import type { Clock } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { FrontPorts } from '../api/ports.ts';
import { type Offset, type PartitionView, REQUEST_FETCH } from '../contracts/cluster.ts';
import type { Partition, RecordStretch, StayStatus } from '../contracts/partition.ts';
import { askLeader, type Question } from './leader-call.ts';
import {
  decodeReadAnswer,
  decodeReadRequest,
  encodeReadAnswer,
  encodeReadRequest,
  type ReadAnswer,
  type ReadRequest,
} from './range-codec.ts';

/** Milliseconds that a question to another node may take in addition to its wait. */
const CALL_MILLISECONDS = 2_000;
/** A confirmation of the high watermark takes at most this long. */
const CONFIRM_MILLISECONDS = 1_000;
/** Most milliseconds that a peer's question may wait at the end of a partition. */
const WAIT_MILLISECONDS_MAX = 10_000;

/**
 * Asks the leader once. Refuses with NO_LEADER, NOT_LEADER, OFFSET_OUT_OF_RANGE, PEER_UNREACHABLE
 * or DEADLINE.
 */
export function readFromLeader(
  ports: FrontPorts,
  { shard }: PartitionView,
  request: Omit<ReadRequest, 'shard'>,
  signal: AbortSignal,
): Promise<ReadAnswer> {
  const deadline = ports.clock.now() + request.waitMilliseconds + CALL_MILLISECONDS;
  return askLeader(ports, readQuestion(ports, signal), { ...request, shard }, deadline);
}

/** `signal` ends a wait on this node. */
export const readQuestion = (
  { node, clock, leaders }: FrontPorts,
  signal: AbortSignal = new AbortController().signal,
): Question<ReadRequest, ReadAnswer> => ({
  kind: REQUEST_FETCH,
  answer: async (partition, request) => {
    if (leaders.leader(request.shard)?.node === node) return readHere(clock, partition, request, signal);
    throw new RefusalError('NOT_LEADER', `node ${node} does not lead shard ${request.shard}`);
  },
  encode: (request) => [encodeReadRequest(request)],
  decode: decodeReadRequest,
  encodeAnswer: encodeReadAnswer,
  decodeAnswer: decodeReadAnswer,
});

async function readHere(
  clock: Clock,
  partition: Partition,
  request: ReadRequest,
  signal: AbortSignal,
): Promise<ReadAnswer> {
  // A new leader may not have applied yet what readers got from the old one. So only a confirmed
  // high watermark may refuse an offset.
  const ahead = request.from === 'offset' && request.offset > partition.highWatermark;
  const confirmed =
    request.confirm || ahead
      ? await partition.confirmedHighWatermark(clock.now() + CONFIRM_MILLISECONDS)
      : partition.highWatermark;
  const offset = startOf(partition, request, confirmed);
  const waits = Math.min(request.waitMilliseconds, WAIT_MILLISECONDS_MAX);
  const { group, routeEpoch, bytesMax } = request;
  const stayed = (): StayStatus | null => (routeEpoch === 0 ? null : partition.stay(group, routeEpoch));
  if (offset === partition.highWatermark && waits > 0 && stayed()?.isOver !== true)
    await waitAtEnd(clock, partition, offset, waits, signal);
  const stay = stayed();
  const read = (from: Offset) => partition.read(from, bytesMax, group === '' ? null : group, routeEpoch);
  const answer = (stretch: RecordStretch): ReadAnswer => {
    return { highWatermark: Math.max(confirmed, partition.highWatermark), stretch, stay };
  };
  try {
    return answer(await read(offset));
  } catch (error) {
    // If retention removed the records meanwhile, the read may begin at the next stored one.
    const later = startOf(partition, request, confirmed);
    if (later === offset) throw error;
    return answer(await read(later));
  }
}

function startOf(partition: Partition, request: ReadRequest, confirmed: Offset): Offset {
  switch (request.from) {
    case 'offset': {
      // Retention may pass a reader whose group has no new messages. That is no loss.
      const isBehind = request.routeEpoch > 0 && request.offset < partition.lowWatermark;
      return isBehind ? partition.lowWatermark : (request.offset as Offset);
    }
    case 'earliest':
      return partition.lowWatermark;
    case 'latest':
      return confirmed;
  }
}

async function waitAtEnd(
  clock: Clock,
  partition: Partition,
  offset: Offset,
  milliseconds: number,
  signal: AbortSignal,
): Promise<void> {
  const ended = new AbortController();
  const end = (): void => ended.abort();
  const cancel = clock.after(milliseconds, end);
  signal.addEventListener('abort', end, { once: true });
  if (signal.aborted) end();
  try {
    await partition.waitFor(offset, ended.signal);
  } finally {
    cancel();
    signal.removeEventListener('abort', end);
  }
}
