/**
 * Sends with ids and independent sends share a run as its parts. The broker stores all parts or
 * none. If some can't be stored, it gives each a verdict, and the run goes on without them.
 * See docs/decisions/clients/067-sends-share-a-run.md.
 */
import { Buffer } from 'node:buffer';
import {
  MESSAGE_STATUS_DUPLICATE,
  MESSAGE_STATUS_REPEAT,
  MESSAGE_STATUS_STORED,
  type OrderedProduceRequest,
  type OrderedProduceResponse,
  type PartitionError,
  RUN_PARTS_MAX,
} from '@seriatim/protocol';
import { type EncodedMessages, idBytes } from './encoded-messages.ts';
import type { Lane, Part, PartVerdict, Run, RunRefusal } from './lane.ts';
import { idOf, type Segment } from './segment-queue.ts';

/** A run can't be split after a lost answer, so it stays below the usual limits of proxies. */
const SHARED_BYTES_MAX = 256 * 1024;
/** More than a message's tag and length, or than a part's length and empty id. */
const FRAMING_BYTES = 5;
const PART_CODES: ReadonlySet<string> = new Set(['ID_REUSED', 'TOO_MANY_IDS']);
const BEHIND: PartVerdict = { type: 'behind' };

/** At least the bytes that a part takes in a request, besides its messages. */
export const partBytes = (id: string | undefined): number => FRAMING_BYTES + idBytes(id);

/** The parts that the run's next attempt has. */
export const openParts = ({ parts }: Run): Part[] => parts?.filter(({ verdict }) => verdict === null) ?? [];

/**
 * Gives the number of messages of each send that the lane's next run can have as a part. Null: it
 * needs no parts. The limits are the space that is left in the request.
 */
export function sharingSends(lane: Lane, bytesMax: number, messagesMax: number): number[] | null {
  const { first } = lane.nextQueue;
  if (first === null || (first.count === 1 && first.behind === null)) return null;
  if (!first.call.independent && idOf(first) === undefined) return null;
  // A node takes parts only from a producer with an id.
  if (!lane.identity?.producerId) return null;
  const lengths = fittingSends(lane, Math.min(bytesMax, SHARED_BYTES_MAX), messagesMax);
  return lengths.length > 1 ? lengths : null;
}

function fittingSends(lane: Lane, bytesMax: number, messagesMax: number): number[] {
  const { nextQueue, encodedGroup } = lane;
  const rival = (nextQueue === lane ? lane.independent : lane)?.first?.call;
  const lengths: number[] = [];
  const ids = new Set<string | undefined>();
  let bytes = 0;
  let count = 0;
  for (let segment = nextQueue.first; segment !== null && mayShare(segment); segment = segment.behind) {
    const { call } = segment;
    // The lane's two queues are served in the order of their calls.
    if (rival?.held === false && rival.number < call.number) break;
    const messages = call.order.messages as EncodedMessages;
    // In an order with waiters, each message is a send.
    const length = call.order.waiters === undefined ? segment.count : 1;
    for (let left = segment.count, index = segment.head; left > 0; left -= length) {
      const id = call.order.id ?? call.order.ids?.[index];
      count += length;
      if (ids.has(id) || count > messagesMax || lengths.length === RUN_PARTS_MAX) return lengths;
      bytes += partBytes(id);
      for (let at = 0; at < length; at++, index = call.next(index)) {
        bytes += FRAMING_BYTES + messages.size(index, encodedGroup);
        if (bytes > bytesMax || messages.timers?.has(index)) return lengths;
      }
      if (id !== undefined) ids.add(id);
      lengths.push(length);
    }
  }
  return lengths;
}

function mayShare({ alone, behind, call }: Segment): boolean {
  // Independent parts fail alone, so the rest of such a send could be stored without its start.
  const isSplit = call.independent && behind?.call === call && call.order.waiters === undefined;
  return !alone && !isSplit && !call.held && call.order.expectedSequence === undefined;
}

/** The fields that describe the parts of a request's runs. */
export function partFields(
  runs: readonly Run[],
): Pick<OrderedProduceRequest, 'runParts' | 'partLengths' | 'partIds'> {
  const runParts: number[] = [];
  const partLengths: number[] = [];
  const partIds: string[] = [];
  for (const run of runs) {
    const parts = openParts(run);
    runParts.push(parts.length);
    for (const { segment, id = '' } of parts) {
      partLengths.push(segment.count);
      partIds.push(id);
    }
  }
  return { runParts, partLengths, partIds };
}

/** What a response says about each open part. `first` is the row of the run's first message. */
export function verdictsIn(
  run: Run,
  response: OrderedProduceResponse,
  errors: ReadonlyMap<number, PartitionError>,
  first: number,
): (PartVerdict | null)[] {
  let next = first;
  return openParts(run).map(({ segment }) => {
    const row = next;
    next += segment.count;
    const status = response.statuses[row];
    if (isStored(status) || status === MESSAGE_STATUS_REPEAT) return { type: 'receipt', response, row };
    const refusal = errors.get(row);
    return refusal !== undefined && PART_CODES.has(refusal.code) ? { type: 'refused', refusal } : null;
  });
}

/** True for the status of a message that has used its producer's sequence. */
export const isStored = (status: number | undefined): boolean =>
  status === MESSAGE_STATUS_STORED || status === MESSAGE_STATUS_DUPLICATE;

/**
 * Gives the verdicts for a run that may be stored, and whose content a node has refused. The run
 * tries one part at a time. Once a part is stored, no earlier attempt can have stored the others.
 */
export function isolate(run: Run, bytes: Buffer, refusal: RunRefusal): (PartVerdict | null)[] {
  const parts = openParts(run);
  if (parts.length === 1) return [{ type: 'refused', refusal }];
  let end = 0;
  return parts.map((part, at) => {
    end += part.bytes;
    return at === 0 ? null : { type: 'deferred', bytes: bytes.subarray(end - part.bytes, end) };
  });
}

/**
 * Takes the open parts that get a verdict out of the run's `bytes`. The run keeps its first
 * sequence, so the broker stores at most one of its forms, even if an earlier attempt arrives late.
 */
export function shrink(run: Run, bytes: Buffer, verdicts: readonly (PartVerdict | null)[]): void {
  const kept: Buffer[] = [];
  let start = 0;
  let isBehind = false;
  for (const [at, part] of openParts(run).entries()) {
    part.verdict = isBehind ? BEHIND : (verdicts[at] ?? null);
    if (part.verdict === null) kept.push(bytes.subarray(start, start + part.bytes));
    else run.count -= part.segment.count;
    isBehind ||= stopsLater(part);
    start += part.bytes;
  }
  run.bytes = Buffer.concat(kept);
  if (run.count === 0) openDeferred(run);
  run.lane.nextSequence = run.firstSequence + run.count;
}

const stopsLater = ({ segment, verdict }: Part): boolean =>
  verdict?.type === 'refused' && !segment.call.independent;

function openDeferred(run: Run): void {
  const next = run.parts?.find((part) => part.verdict?.type === 'deferred' || stopsLater(part));
  if (next?.verdict?.type !== 'deferred') return;
  run.bytes = next.verdict.bytes;
  run.count = next.segment.count;
  next.verdict = null;
}

/** Unlinks a part, and gives the run that it would have been alone. Such a run can only fail. */
export function asLoneRun(run: Run, { segment, id }: Part, firstSequence: number): Run {
  segment.behind = null;
  return { ...run, first: segment, count: segment.count, id, parts: null, firstSequence };
}
