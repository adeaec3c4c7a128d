import { RefusalError } from '@seriatim/protocol';
import type { Entry } from '@seriatim/raft';
import type { Offset } from '../../contracts/cluster.ts';
import type { RecordRange } from '../../contracts/partition.ts';
import { plainLength } from '../state/compressed-append.ts';
import type { DeletedRecords } from '../state/deleted-records.ts';
import { messageEnd } from '../state/field-walk.ts';
import { EVERY_GROUP, type GroupKey, keyOfGroup, UNGROUPED_KEY } from '../state/group-key.ts';
import type { StayView } from '../state/stay-view.ts';
import type { LogReader } from './log-reader.ts';
import { cutBefore, type RecordRun, RunCursor } from './run-cursor.ts';

/** The most reads of the log for one answer. Each of them searches a bounded number of segments. */
const READS_MAX = 4;

/**
 * Implements Partition.read. A read of one group stops after `lookBytesMax` bytes of entries, or
 * READS_MAX reads, and returns what it has found. Rejects with OFFSET_OUT_OF_RANGE, and like
 * LogReader.read. `known` has the group's stays in this partition, the oldest first. `keys` gets
 * the key of each run.
 */
export async function readRange(
  log: LogReader,
  offset: Offset,
  bytesMax: number,
  group: string | null,
  lookBytesMax: number,
  routeEpoch = 0,
  known: readonly StayView[] = [],
  keys: GroupKey[] | null = null,
): Promise<RecordRange> {
  const { nextOffset: end } = log.state;
  const range = new GrowingRange(offset, bytesMax, keys);
  passRemoved(range, log);
  const stays = staysOf(known, routeEpoch);
  for (let looked = 0, reads = 0; range.nextOffset < end && !range.isFull && looked < lookBytesMax; ) {
    const stay = stays.find(({ lastOffset }) => lastOffset >= range.nextOffset);
    const { key, lastOffset } = group === null ? EVERYTHING : (stay ?? NOTHING);
    if (key === NOTHING.key) {
      range.nextOffset = end as Offset;
      break;
    }
    const from = Math.max(range.nextOffset, log.state.deleted.endOf(key));
    if (from > lastOffset) {
      range.nextOffset = Math.min(lastOffset + 1, end) as Offset;
      continue;
    }
    if (reads++ === READS_MAX) break;
    const found = await log.read(from, bytesMax, key, lastOffset + 1);
    // If retention removed these records meanwhile, another group may have the key now.
    passRemoved(range, log);
    for (const entry of found.entries) {
      if (range.isFull) break;
      looked += plainLength(entry.data);
      range.add(entry, key, end, log.state.deleted);
    }
    const readTo = Math.min(found.nextOffset, lastOffset + 1, end);
    if (!range.isFull) range.nextOffset = Math.max(range.nextOffset, readTo) as Offset;
    // Without a filter the first round finds records. A second round would only delay the answer.
    if (key === EVERY_GROUP) break;
  }
  const [stay] = stays;
  if (group === null || routeEpoch === 0 || stay === undefined) return range;
  const { deleted } = log.state;
  const deletion = { end: deleted.endOf(stay.key), sequence: deleted.recent.sequenceOf(group, routeEpoch) };
  return deletion.end === 0 && deletion.sequence === 0 ? range : { ...range, deletion };
}

/** Throws if the range continues at an offset that is not stored, unless it misses nothing. */
function passRemoved(range: GrowingRange, { state: { deleted, lowWatermark, nextOffset } }: LogReader): void {
  const offset = range.nextOffset;
  if (offset >= lowWatermark - deleted.lastRemoved && offset <= nextOffset) {
    range.nextOffset = Math.max(offset, lowWatermark) as Offset;
    return;
  }
  const message = `offset ${offset} is not stored: the partition holds ${lowWatermark} to ${nextOffset}`;
  throw new RefusalError('OFFSET_OUT_OF_RANGE', message);
}

/** A group's time in this partition: it gets a new key when it comes back. */
interface Stay {
  readonly key: GroupKey;
  readonly lastOffset: number;
}
const EVERYTHING: Stay = { key: EVERY_GROUP, lastOffset: Number.POSITIVE_INFINITY };
const NOTHING: Stay = { key: UNGROUPED_KEY, lastOffset: Number.POSITIVE_INFINITY };

/** The first stay comes first. With a route epoch, there is at most one. */
function staysOf(known: readonly StayView[], routeEpoch: number): readonly Stay[] {
  return known
    .filter((stay) => routeEpoch === 0 || stay.routeEpoch === routeEpoch)
    .map(({ group, lastOffset }) => ({ key: keyOfGroup(group), lastOffset }));
}

/**
 * Collects runs without copying their messages. The first and the last run may be cut between two
 * messages.
 */
class GrowingRange implements RecordRange {
  baseOffset: Offset;
  nextOffset: Offset;
  readonly runLengths: number[] = [];
  readonly runSequences: number[] = [];
  readonly runRouteEpochs: number[] = [];
  readonly runTimestampsMs: number[] = [];
  readonly runOffsets: number[] = [];
  readonly body: Uint8Array[] = [];
  readonly #bytesMax: number;
  readonly #keys: GroupKey[] | null;
  readonly #runs = new RunCursor();
  #bytes = 0;
  /** Part of an entry or block that was taken and is not in `body` yet. */
  #data: Uint8Array | null = null;
  #from = 0;
  #to = 0;

  constructor(offset: Offset, bytesMax: number, keys: GroupKey[] | null) {
    this.baseOffset = offset;
    this.nextOffset = offset;
    this.#bytesMax = bytesMax;
    this.#keys = keys;
  }

  get isFull(): boolean {
    return this.#bytes > 0 && this.#bytes >= this.#bytesMax;
  }

  /** Takes a group's runs between {@link nextOffset} and `end`, until the range is full. */
  add(entry: Entry, key: GroupKey, end: number, deleted: DeletedRecords): void {
    const run = this.#runs;
    for (run.open(entry); !this.isFull && run.next(); ) {
      if (run.offset >= end) break;
      if (key !== EVERY_GROUP && run.key !== key) continue;
      if (deleted.covers(run)) continue;
      cutBefore(run, this.nextOffset);
      if (run.count > 0) this.#take(run);
    }
    this.#closePart();
  }

  #take(run: RecordRun): void {
    this.#cutToSize(run);
    if (this.runLengths.length === 0) this.baseOffset = run.offset as Offset;
    this.runLengths.push(run.count);
    this.runSequences.push(run.key === UNGROUPED_KEY ? 0 : run.sequence);
    this.runRouteEpochs.push(run.routeEpoch);
    this.runTimestampsMs.push(run.timestamp);
    this.runOffsets.push(run.offset);
    this.#keys?.push(run.key);
    this.nextOffset = (run.offset + run.count) as Offset;
    this.#bytes += run.end - run.start;
    if (run.start !== this.#to || run.data !== this.#data) {
      this.#closePart();
      this.#data = run.data;
      this.#from = run.start;
    }
    this.#to = run.end;
  }

  /** Keeps as many messages of a run as it takes to fill the range. */
  #cutToSize(run: RecordRun): void {
    const wanted = this.#bytesMax - this.#bytes;
    if (run.end - run.start <= wanted) return;
    let end = messageEnd(run.data, run.start, run.end);
    let count = 1;
    for (; end - run.start < wanted; count++) end = messageEnd(run.data, end, run.end);
    run.end = end;
    run.count = count;
  }

  #closePart(): void {
    if (this.#data !== null) this.body.push(this.#data.subarray(this.#from, this.#to));
    this.#data = null;
  }
}
