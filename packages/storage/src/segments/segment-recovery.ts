/**
 * Finds a shard's segments on disk and truncates them to the position of its image. Later entries
 * are written again. Damaged or missing entries are not removed here. They are reported, and
 * restored from a replica while the node runs.
 */

import { join } from 'node:path/posix';
import type { LogPosition, ShardId } from '@seriatim/multiraft';
import type { Index, Term } from '@seriatim/raft';
import { ifMissing, ifUnreadable, namesIn, reading, unlinkIfThere } from '../files/file-operations.ts';
import { type FileSystem, type OpenFile, StorageError } from '../files/ports.ts';
import type { StorageConfig } from '../runtime/config.ts';
import { INDEX_SUFFIX, readBeforeGroups, SEGMENT_SUFFIX, type Segment, segmentName } from './segment.ts';
import { decodeSegmentHead, decodeSegmentRecord, SEGMENT_HEAD_BYTES } from './segment-format.ts';
import { SegmentIndex } from './segment-index.ts';

/** A segment is read in pieces of this size, which share their memory. */
const PIECE_BYTES = 1024 * 1024;

/** A shard's segments without a gap. All are closed, except perhaps the last. */
export interface RecoveredSegments {
  readonly segments: readonly Segment[];
  /** Those of them that are to be restored. */
  readonly unsound: readonly Segment[];
  /** What was found damaged, for people. */
  readonly damage: readonly string[];
  /** First indexes of the segments above the end. Remove their files before writing any. */
  readonly outdated: readonly number[];
}

/** The position of a shard's image, where its segments are truncated. */
interface SegmentsEnd extends LogPosition {
  /** Offset after the last record, -1: none. */
  readonly endOffset: number;
}

/** Where a shard's segments lie. */
export interface SegmentPlace {
  readonly files: FileSystem;
  readonly directory: string;
  readonly shard: ShardId;
  readonly config: StorageConfig;
}

/**
 * A segment that was found. `damage` describes what is wrong with it, for people. It is empty if
 * nothing is.
 */
interface Found {
  readonly segment: Segment;
  readonly damage: string;
}

/**
 * Recovers the segments in `place` up to `end`. A missing directory is created only if there are
 * entries to restore into it.
 */
export async function recoverSegments(place: SegmentPlace, end: SegmentsEnd): Promise<RecoveredSegments> {
  const { files, directory } = place;
  if (end.index > 0) await files.makeDirectory(directory);
  const names = await namesIn(files, directory);
  for (const name of names) {
    if (name.endsWith('.new')) await files.unlink(join(directory, name));
  }
  const firsts = firstIndexes(names);
  const kept = firsts.filter((first) => first <= end.index);
  const segments: Segment[] = [];
  const unsound: Segment[] = [];
  const damage: string[] = [];
  for (const [i, first] of kept.entries()) {
    const to = Math.min(end.index, (kept[i + 1] ?? Number.POSITIVE_INFINITY) - 1) as Index;
    const found =
      (await byIndexFile(place, first, to)) ?? (await byReading(place, first, to, segments.at(-1)));
    if (found !== null) {
      const { segment } = found;
      const goesOn = found.damage === '' && !segment.closed && segment.index.last === end.index;
      if (goesOn) await openForAppending(place, segment);
      // A segment that does not grow any more needs an index file. Restoring writes it.
      else if (found.damage !== '' || !segment.closed) unsound.push(segment);
      segment.closed = !goesOn;
      addDense(place, segments, segment);
      if (found.damage !== '') damage.push(found.damage);
    }
  }
  if ((segments.at(-1)?.index.last ?? end.index) < end.index) segments.push(gap(place, segments.at(-1), end));
  boundGaps(segments, end.endOffset);
  for (const segment of segments) {
    if (!segment.index.isMissing) continue;
    unsound.push(segment);
    damage.push(`${directory}: entries ${segment.index.head.first} to ${segment.index.last} are missing`);
  }
  return { segments, unsound, damage, outdated: firsts.filter((first) => first > end.index) };
}

/**
 * Returns the closed segments that follow each other from the index `from` on, up to `to` at most.
 * They are durable, because an index file is written after its segment's sync. Removes all others.
 * With `checksRecords` it also reads them, and keeps only those before the first damage.
 */
export async function keepClosedSegments(
  place: SegmentPlace,
  from: Index,
  to: Index,
  checksRecords: boolean,
): Promise<Segment[]> {
  const { files, directory } = place;
  const kept: Segment[] = [];
  for (const first of firstIndexes(await files.list(directory))) {
    const follows = first === (kept.at(-1)?.index.last ?? from - 1) + 1;
    const found = follows ? await byIndexFile(place, first, to) : null;
    const read =
      found !== null && checksRecords
        ? await byReading(place, first, found.segment.index.last, kept.at(-1))
        : found;
    if (found?.damage === '' && read?.damage === '') kept.push(found.segment);
    else await removeSegmentFiles(files, directory, first);
  }
  await files.syncDirectory(directory);
  return kept;
}

/** Removes a segment's file and its index file. */
export async function removeSegmentFiles(files: FileSystem, directory: string, first: number): Promise<void> {
  await unlinkIfThere(files, join(directory, segmentName(first, INDEX_SUFFIX)));
  await unlinkIfThere(files, join(directory, segmentName(first, SEGMENT_SUFFIX)));
}

/** Removes a directory of segments and all that is in it, if it is there. */
export async function removeSegmentDirectory(files: FileSystem, directory: string): Promise<void> {
  try {
    for (const name of await files.list(directory)) await files.unlink(join(directory, name));
    await files.removeDirectory(directory);
  } catch (error) {
    if (!(error instanceof StorageError && error.code === 'notFound')) throw error;
  }
}

/**
 * Creates a placeholder for missing entries. They begin after the segment `before`, or at the index
 * `from`, and reach up to `end`. {@link boundGaps} sets the bounds of its offsets.
 */
export function gap(
  { directory, shard }: SegmentPlace,
  before: Segment | undefined,
  end: LogPosition,
  from: Index = ((before?.index.last ?? 0) + 1) as Index,
): Segment {
  const head = { shard, first: from, previousTerm: before?.index.lastTerm ?? (0 as Term) };
  const index = SegmentIndex.missing(head, {
    last: end.index,
    lastTerm: end.term,
    firstOffset: Math.max(before?.index.endOffset ?? 0, 0),
    endOffset: -1,
    lastTimestamp: Number.MAX_SAFE_INTEGER,
  });
  return { index, directory, written: 0, handle: null, closed: true };
}

/**
 * Bounds the offsets and time stamps of missing segments by the next record that is known.
 * `endOffset` is the offset after all records, or -1 when the caller does not know it.
 */
export function boundGaps(segments: readonly Segment[], endOffset = -1): void {
  let end = endOffset;
  let timestamp = Number.MAX_SAFE_INTEGER;
  for (const { index } of [...segments].reverse()) {
    if (index.isMissing) {
      if (end >= 0) index.endOffset = end;
      index.lastTimestamp = Math.min(index.lastTimestamp, timestamp);
    } else if (index.firstOffset >= 0) {
      end = index.firstOffset;
      timestamp = index.firstTimestamp;
    }
  }
}

/** The position before a segment, as the end of a gap. */
export function endBefore({ index: { head } }: Segment): LogPosition {
  return { index: (head.first - 1) as Index, term: head.previousTerm };
}

function addDense(place: SegmentPlace, segments: Segment[], segment: Segment): void {
  const before = segments.at(-1);
  if (before !== undefined && before.index.last + 1 < segment.index.head.first) {
    segments.push(gap(place, before, endBefore(segment)));
  }
  segments.push(segment);
}

/** First indexes of the segments that have a file of either kind, rising. */
function firstIndexes(names: readonly string[]): number[] {
  const firsts = new Set<number>();
  for (const suffix of [SEGMENT_SUFFIX, INDEX_SUFFIX]) {
    for (const name of names) if (name.endsWith(suffix)) firsts.add(Number(name.slice(0, -suffix.length)));
  }
  return [...firsts].filter(Number.isSafeInteger).sort((a, b) => a - b);
}

/**
 * Opens a closed segment by its index file. Returns null if that file is damaged, or if the segment
 * must be truncated.
 */
async function byIndexFile(place: SegmentPlace, first: number, to: Index): Promise<Found | null> {
  const { files, directory, shard } = place;
  const bytes = await readBeforeGroups(files, join(directory, segmentName(first, INDEX_SUFFIX)));
  const index = bytes === null ? null : SegmentIndex.decode(bytes, shard);
  if (index === null || index.head.first !== first || index.last > to) return null;
  const segment = { index, directory, written: index.bytes, handle: null, closed: true };
  const path = join(directory, segmentName(first, SEGMENT_SUFFIX));
  const size = await sizeOf(files, path);
  if (size >= index.bytes) return { segment, damage: '' };
  return { segment, damage: `${path}: ${size < 0 ? 'missing' : `${size} of ${index.bytes} bytes are left`}` };
}

/**
 * Reads a segment record by record, up to `to` or until the next record can't be found. Returns
 * null if no record was found.
 */
function byReading(
  place: SegmentPlace,
  first: number,
  to: Index,
  before: Segment | undefined,
): Promise<Found | null> {
  const path = join(place.directory, segmentName(first, SEGMENT_SUFFIX));
  const read = (file: OpenFile): Promise<Found | null> => readRecords(place, file, first, to, before);
  return reading(place.files, path, read).catch(ifUnreadable(null));
}

async function readRecords(
  { directory, shard, config }: SegmentPlace,
  file: OpenFile,
  first: number,
  to: Index,
  before: Segment | undefined,
): Promise<Found | null> {
  const path = join(directory, segmentName(first, SEGMENT_SUFFIX));
  const size = await file.size();
  let bytes = await file.read(0, Math.min(size, PIECE_BYTES));
  let from = 0;
  let damage = '';
  let head = decodeSegmentHead(bytes);
  if (head?.first !== first || head.shard !== shard) {
    damage = `${path}: head damaged`;
    // The head follows from the segment before, if that one ends here.
    if ((before?.index.last ?? 0) !== first - 1) return null;
    head = { shard, first: first as Index, previousTerm: before?.index.lastTerm ?? (0 as Term) };
  }
  const index = new SegmentIndex(head, config.segmentIndexStrideBytes);
  for (let at = SEGMENT_HEAD_BYTES; index.last < to && at < size; ) {
    // The index keeps no data, so a view is enough.
    const decoded = decodeSegmentRecord(bytes, at - from, shard, (data) => data);
    if (decoded.type === 'short' && at + decoded.bytes <= size) {
      from = at;
      bytes = await file.read(from, Math.max(decoded.bytes, PIECE_BYTES), bytes);
      if (bytes.length >= decoded.bytes) continue;
    }
    if (decoded.type !== 'record') damage ||= `${path}: entry ${index.last + 1} at ${at} damaged`;
    if (decoded.type === 'damaged' || decoded.type === 'short') break;
    if (decoded.record.entry.index !== index.last + 1) {
      damage ||= `${path}: another entry at ${at}, expected ${index.last + 1}`;
      break;
    }
    at = from + decoded.end;
    index.add(decoded.record, at);
  }
  if (index.last < first) return null;
  const segment = {
    index,
    directory,
    written: index.bytes,
    handle: null,
    closed: false,
  };
  return { segment, damage };
}

/** Truncates the last segment after its last valid record, and opens it for appending. */
async function openForAppending({ files, directory }: SegmentPlace, segment: Segment): Promise<void> {
  const { first } = segment.index.head;
  await unlinkIfThere(files, join(directory, segmentName(first, INDEX_SUFFIX)));
  const handle = await files.open(join(directory, segmentName(first, SEGMENT_SUFFIX)), 'readWrite');
  await handle.truncate(segment.index.bytes);
  segment.handle = handle;
}

/** Length of a file; -1: there is none. */
function sizeOf(files: FileSystem, path: string): Promise<number> {
  return reading(files, path, (file) => file.size()).catch(ifMissing(-1));
}
