/** Finds records in this replica's segments and their tail: by index, offset, group and time. */
import type { Index, Term } from '@seriatim/raft';
import { groupPositions, seekPointsOf } from './index-lookup.ts';
import { recordsAt } from './records-at.ts';
import { type Segment, scanSegment } from './segment.ts';
import { plainBytesOf, type SegmentRecord } from './segment-format.ts';
import type { ShardSegments } from './shard-segments.ts';

/**
 * What can be asked of a shard's committed records. Answers have about `bytesMax` bytes of data, at
 * least one record if there is one. Questions by offset or group count the plain bytes.
 */
export type RecordQuestion =
  | IndexQuestion
  /** Entries with records at or after `offset`. The first entry may begin below it. */
  | { readonly type: 'offset'; readonly offset: number; readonly bytesMax: number }
  /** Like `offset`, but only entries with records of one group. */
  | GroupQuestion
  /** The first entry with records whose time stamp is at or above `timestamp`. */
  | { readonly type: 'time'; readonly timestamp: number };

/** Entries from `from` on. */
interface IndexQuestion {
  readonly type: 'index';
  readonly from: Index;
  readonly bytesMax: number;
  /** The answer may lack `previousTerm`. That saves reading the entry before. */
  readonly skipsTerm?: boolean;
}

interface GroupQuestion {
  readonly type: 'group';
  readonly group: number;
  readonly offset: number;
  readonly bytesMax: number;
  /** Leaves out what is damaged on this replica. So no other replica gets this question. */
  readonly skipsDamage?: boolean;
  /** The answer may stop at this offset. Other replicas don't get it. */
  readonly end?: number;
}

/** Records asked for, in order; empty: there are none yet. */
export interface RecordsFound {
  readonly type: 'records';
  readonly records: readonly SegmentRecord[];
  /** Term of the entry before the first; 0 unless asked by index. */
  readonly previousTerm: Term;
  /**
   * For a question by group: the group has no other records from the asked offset up to this one.
   * Otherwise 0.
   */
  readonly nextOffset: number;
}
/**
 * The question asks for something before the first record that is kept. `first` is an index or an
 * offset, like in the question, or -1 if it is unknown.
 */
export interface BelowFirst {
  readonly type: 'below';
  readonly first: number;
}
/** The records on disk are damaged or missing, and are not returned. */
export interface Damaged {
  readonly type: 'damaged';
  readonly segment: Segment;
}
/** What a replica can say by itself. */
export type RecordAnswer = RecordsFound | BelowFirst | Damaged;

const WINDOW_BYTES = 64 * 1024;
const WINDOW_BYTES_MAX = 4 * 1024 * 1024;
/** One answer for a group looks into so many segments. */
const GROUP_SEGMENTS_MAX = 32;
/** It also ends when it has loaded so many bytes of group indexes. */
const GROUP_LOAD_BYTES_MAX = 4 * 1024 * 1024;
/** For so few offsets, reading their entries costs less than loading a group index. */
const SCANNED_OFFSETS_MAX = 8;

/** Answers from this replica alone. */
export function readRecords(shard: ShardSegments, question: RecordQuestion): Promise<RecordAnswer> {
  switch (question.type) {
    case 'index':
      return readByIndex(shard, question);
    case 'offset':
      return readByOffset(shard, question.offset, question.bytesMax);
    case 'group':
      return readGroup(shard, question);
    case 'time':
      return readByTime(shard, question.timestamp);
  }
}

async function readByIndex(
  shard: ShardSegments,
  { from, bytesMax, skipsTerm }: IndexQuestion,
): Promise<RecordAnswer> {
  if (from >= shard.tail.first) return byIndexFromTail(shard, from, bytesMax);
  const segment = shard.segmentFrom(from);
  if (segment === undefined || from < segment.index.head.first) return { type: 'below', first: shard.first };
  const { index } = segment;
  const records: SegmentRecord[] = [];
  let previousTerm = index.head.previousTerm;
  let bytes = 0;
  const points = await seekPointsOf(shard, segment);
  const start = points.positionOfIndex(skipsTerm ? from : (Math.max(from - 1, index.head.first) as Index));
  const windowBytes =
    bytesMax <= 1 ? Math.min(points.positionAfterIndex(from) - start, WINDOW_BYTES_MAX) : window(bytesMax);
  await scanSegment(shard.options.files, segment, start, windowBytes, (record) => {
    const { entry } = record;
    if (entry.index < from) {
      previousTerm = entry.term;
      return true;
    }
    bytes += entry.data.length;
    if (records.length > 0 && bytes > bytesMax) return false;
    records.push(record);
    return bytes < bytesMax;
  });
  return records[0]?.entry.index === from
    ? found(records, previousTerm)
    : notRead(shard, segment, shard.first);
}

async function readByOffset(shard: ShardSegments, offset: number, bytesMax: number): Promise<RecordAnswer> {
  const inTail = shard.tail.positionOfOffset(offset);
  if (inTail >= 0) return byOffsetFromTail(shard, inTail, offset, bytesMax);
  const first = firstOffset(shard);
  if (first < 0) return found([]);
  if (offset < first) return { type: 'below', first };
  const [segment] = shard.segmentsReaching(offset, 1);
  if (segment === undefined) return found([]);
  if (segment.index.firstOffset > offset) return { type: 'damaged', segment };
  const { longRecords } = shard.options.indexCache;
  const continued = longRecords.continuedAt(segment, offset);
  if (continued !== null && plainBytesOf(continued) > bytesMax) return found([continued]);
  const records: SegmentRecord[] = [];
  let bytes = 0;
  const start = (await seekPointsOf(shard, segment)).positionOfOffset(offset);
  const storedBytes = Math.ceil((bytesMax * segment.index.bytes) / segment.index.plainBytes);
  await scanSegment(shard.options.files, segment, start, window(storedBytes), (record) => {
    const { description } = record;
    if (description === null || description.offset + description.count <= offset) return true;
    bytes += plainBytesOf(record);
    if (records.length > 0 && bytes > bytesMax) return false;
    records.push(record);
    // Stop if another record of this size would not fit: it would be read and checked in vain.
    return bytes + plainBytesOf(record) <= bytesMax;
  });
  if (records[0] === undefined) return notRead(shard, segment, firstOffset(shard));
  longRecords.note(segment, records[0], bytesMax);
  return found(records);
}

async function readGroup(
  shard: ShardSegments,
  { group, offset, bytesMax, skipsDamage, end = Number.POSITIVE_INFINITY }: GroupQuestion,
): Promise<RecordAnswer> {
  const records: SegmentRecord[] = [];
  let bytes = 0;
  let searchedTo = Math.max(Math.min(endOffset(shard), end), offset);
  let loadedBytes = 0;
  const take = (record: SegmentRecord): boolean => {
    const { description } = record;
    if (description === null || description.offset + description.count <= offset) return true;
    if (description.offset >= searchedTo) return true;
    bytes += plainBytesOf(record);
    if (records.length > 0 && bytes > bytesMax) return false;
    records.push(record);
    return bytes + plainBytesOf(record) <= bytesMax;
  };
  // Decide now what to read from files and what from memory. Both change while this waits for the
  // disk.
  const inFiles = shard
    .segmentsReaching(offset, GROUP_SEGMENTS_MAX)
    .map((segment) => ({ segment, written: segment.written }));
  const inMemory = shard.waiting().filter(({ description }) => description?.groups.includes(group));
  const first = inFiles[0]?.segment;
  const scanned =
    first && isWorthScanning(shard, first, offset, end) && (await entryWith(shard, first, offset, end));
  if (scanned)
    return found(scanned.description?.groups.includes(group) ? [scanned] : [], 0, behindLast([scanned]));
  for (const [at, { segment, written }] of inFiles.entries()) {
    if (segment.index.firstOffset >= end) break;
    const positions = await groupPositions(shard, segment, { group, from: offset, to: end }, (loaded) => {
      loadedBytes += loaded;
    });
    const stored = positions?.filter((position) => position < written);
    // An index that can't be read counts as one damaged record.
    for await (const record of stored ? recordsAt(shard, segment, stored) : [null]) {
      if (!record?.description?.groups.includes(group)) {
        if (!isKept(shard, segment)) break;
        if (skipsDamage) continue;
        // Return what was found before the damage. The next question finds the damage.
        return records.length > 0 ? found(records, 0, behindLast(records)) : { type: 'damaged', segment };
      }
      if (!take(record)) return found(records, 0, behindLast(records));
    }
    if (at + 1 === GROUP_SEGMENTS_MAX || loadedBytes >= GROUP_LOAD_BYTES_MAX) {
      searchedTo = Math.max(Math.min(searchedTo, segment.index.endOffset), offset);
      break;
    }
  }
  for (const record of inMemory) {
    if (!take(record)) return found(records, 0, behindLast(records));
  }
  return found(records, 0, Math.max(searchedTo, behindLast(records)));
}

function isWorthScanning(shard: ShardSegments, segment: Segment, offset: number, end: number): boolean {
  if (end - offset > SCANNED_OFFSETS_MAX || segment.index.seekPoints !== null) return false;
  return shard.options.indexCache.outlines.cached(segment) === undefined;
}

/** The entry that has all offsets in `[offset, end)`. Null: none has, or damage is in the way. */
async function entryWith(
  shard: ShardSegments,
  segment: Segment,
  offset: number,
  end: number,
): Promise<SegmentRecord | null> {
  const points = await seekPointsOf(shard, segment);
  const start = points.positionOfOffset(offset);
  const windowBytes = Math.min(points.positionAfterOffset(offset) - start, WINDOW_BYTES_MAX);
  const records: SegmentRecord[] = [];
  await scanSegment(shard.options.files, segment, start, windowBytes, (record) => {
    const { description } = record;
    if (description === null || description.offset + description.count <= offset) return true;
    if (description.offset <= offset && description.offset + description.count >= end) records.push(record);
    return false;
  });
  return records[0] ?? null;
}

async function readByTime(shard: ShardSegments, timestamp: number): Promise<RecordAnswer> {
  const isFound = ({ description }: SegmentRecord): boolean =>
    description !== null && description.timestamp >= timestamp;
  const inFiles = shard.segments.map((segment) => ({ segment, written: segment.written }));
  const inMemory = shard.waiting();
  for (const { segment, written } of inFiles) {
    if (segment.index.lastTimestamp >= timestamp) {
      const records: SegmentRecord[] = [];
      const start = (await seekPointsOf(shard, segment)).positionOfTime(timestamp);
      const end = await scanSegment(shard.options.files, segment, start, WINDOW_BYTES, (record) => {
        if (isFound(record)) records.push(record);
        return records.length === 0;
      });
      if (records.length > 0) return found(records);
      if (end !== 'end' && isKept(shard, segment)) return { type: 'damaged', segment };
    }
    // Later records were only in memory when this read began.
    if (written < segment.index.bytes) break;
  }
  return found(inMemory.filter(isFound).slice(0, 1));
}

/** First offset kept, -1: none. */
export function firstOffset(shard: ShardSegments | undefined): number {
  return shard?.segments.find(({ index }) => index.firstOffset >= 0)?.index.firstOffset ?? -1;
}

/** Offset after the last record, -1: there never was one. */
export function endOffset(shard: ShardSegments | undefined): number {
  if (shard === undefined) return -1;
  for (let i = shard.segments.length - 1; i >= 0; i--) {
    const end = shard.segments[i]?.index.endOffset ?? -1;
    if (end >= 0) return end;
  }
  return -1;
}

function found(records: readonly SegmentRecord[], previousTerm = 0, nextOffset = 0): RecordsFound {
  return { type: 'records', records, previousTerm: previousTerm as Term, nextOffset };
}

function behindLast(records: readonly SegmentRecord[]): number {
  const description = records[records.length - 1]?.description;
  return description ? description.offset + description.count : 0;
}

function byIndexFromTail(shard: ShardSegments, from: Index, bytesMax: number): RecordsFound {
  const { tail } = shard;
  const position = Math.min(from - tail.first, tail.length);
  const previousTerm =
    position === 0 ? tail.previousTerm : (tail.at(position - 1)?.entry.term ?? tail.previousTerm);
  return found(tail.take(position, bytesMax), previousTerm);
}

function byOffsetFromTail(
  shard: ShardSegments,
  position: number,
  offset: number,
  bytesMax: number,
): RecordsFound {
  const records = shard.tail
    .take(position, bytesMax)
    .filter(({ description }) => description !== null && description.offset + description.count > offset);
  if (records.length > 0) return found(records);
  return found(shard.tail.take(position + 1, bytesMax).filter(({ description }) => description !== null));
}

/** Explains why no record was found where one must be. */
function notRead(shard: ShardSegments, segment: Segment, first: number): BelowFirst | Damaged {
  return isKept(shard, segment) ? { type: 'damaged', segment } : { type: 'below', first };
}

/** False when retention removed the segment while it was being read. */
function isKept(shard: ShardSegments, { index }: Segment): boolean {
  return index.head.first >= shard.first;
}

function window(bytesMax: number): number {
  return Math.max(WINDOW_BYTES, Math.min(bytesMax, WINDOW_BYTES_MAX));
}
