/**
 * Restores one closed segment. Undamaged records stay, and the rest comes from another replica.
 * The same entries take the same bytes on every replica, so all positions stay. The new file
 * replaces the old one in one atomic step.
 */
import { ByteWriter } from '@seriatim/bytes';
import type { Index } from '@seriatim/raft';
import { ifUnreadable, reading, unlinkIfThere } from '../files/file-operations.ts';
import { type FileSystem, type OpenFile, StorageError } from '../files/ports.ts';
import type { NotFound } from './other-replicas.ts';
import type { RecordsFound } from './record-lookup.ts';
import {
  readIndexFile,
  SEGMENT_SUFFIX,
  type Segment,
  scanSegment,
  segmentPath,
  writeIndexFile,
} from './segment.ts';
import {
  decodeSegmentHead,
  encodeSegmentHead,
  encodeSegmentRecord,
  SEGMENT_HEAD_BYTES,
  type SegmentRecord,
} from './segment-format.ts';
import { groupsIn, SegmentIndex, seekPointsIn } from './segment-index.ts';
import type { ShardSegments } from './shard-segments.ts';

/** Bytes of records that are read, asked for and written at a time. */
const PIECE_BYTES = 256 * 1024;

/** Gives committed entries from an index on, from another replica. */
export type FetchRecords = (from: Index, bytesMax: number) => Promise<RecordsFound | NotFound>;

/**
 * `indexed`: only its index file was missing or damaged. `gone`: retention removed it meanwhile.
 * `noSpace`: the disk has no space for the new file. Else see {@link NotFound}.
 */
export type RestoreResult = 'sound' | 'restored' | 'indexed' | 'gone' | 'noSpace' | NotFound;

/**
 * Whether a closed segment and its index file are undamaged. Calls `pace` after each piece with the
 * number of bytes read.
 */
export async function isSound(
  files: FileSystem,
  segment: Segment,
  pace: (bytes: number) => Promise<void>,
): Promise<boolean> {
  return (await recordsAreSound(files, segment, pace)) && (await indexIsSound(files, segment));
}

/** Reads a closed segment and its index file completely, and restores what is damaged. */
export async function restoreSegment(
  shard: ShardSegments,
  segment: Segment,
  fetch: FetchRecords,
): Promise<RestoreResult> {
  const { files } = shard.options;
  const hasRecords = await recordsAreSound(files, segment, async () => {});
  if (hasRecords && (await indexIsSound(files, segment))) return 'sound';
  const path = segmentPath(segment, SEGMENT_SUFFIX);
  const temporary = `${path}.new`;
  let file: OpenFile | null = null;
  try {
    // If the shard is being removed, its directory goes too. No new file may appear there then.
    const isKept = await changeIfSpace(shard, segment, async () => {
      await unlinkIfThere(files, temporary);
      if (!hasRecords) file = await files.create(temporary);
    });
    if (!isKept) return 'gone';
    const index = await rebuild(shard, segment, file, fetch);
    if (typeof index === 'string') return index;
    await (file as OpenFile | null)?.sync();
    const isReplaced = await changeIfSpace(shard, segment, async () => {
      if (!hasRecords) await files.rename(temporary, path);
      await writeIndexFile(shard.options, segment, index);
      takeOver(shard, segment, index);
    });
    if (!isReplaced) return 'gone';
    return hasRecords ? 'indexed' : 'restored';
  } catch (error) {
    if (error instanceof StorageError && error.code === 'noSpace') return 'noSpace';
    throw error;
  } finally {
    await (file as OpenFile | null)?.close();
    await shard.change(segment, () => unlinkIfThere(files, temporary));
  }
}

/**
 * Changes the files of a segment. Resolves with false if the segment is gone. A full disk rejects
 * only this call. Without this function it would count as a disk fault and end the node.
 */
async function changeIfSpace(
  shard: ShardSegments,
  segment: Segment,
  run: () => Promise<void>,
): Promise<boolean> {
  let full: StorageError | null = null;
  const isKept = await shard.change(segment, async () => {
    try {
      await run();
    } catch (error) {
      if (!(error instanceof StorageError && error.code === 'noSpace')) throw error;
      full = error;
    }
  });
  if (full !== null) throw full;
  return isKept;
}

async function recordsAreSound(
  files: FileSystem,
  segment: Segment,
  pace: (bytes: number) => Promise<void>,
): Promise<boolean> {
  const { index } = segment;
  if (index.isMissing || !(await headIsSound(files, segment).catch(ifUnreadable(false)))) return false;
  let next = index.head.first;
  let position = SEGMENT_HEAD_BYTES;
  for (;;) {
    const from = position;
    const end = await scanSegment(files, segment, from, PIECE_BYTES, ({ entry }, at) => {
      position = at;
      if (entry.index !== next || (at > from && at - from >= PIECE_BYTES)) return false;
      next = (entry.index + 1) as Index;
      return true;
    });
    await pace(end === 'end' ? index.bytes - from : position - from);
    if (end === 'end') return next === index.last + 1;
    if (end !== 'stopped' || position === from) return false;
  }
}

async function headIsSound(files: FileSystem, segment: Segment): Promise<boolean> {
  const path = segmentPath(segment, SEGMENT_SUFFIX);
  const head = decodeSegmentHead(await reading(files, path, (file) => file.read(0, SEGMENT_HEAD_BYTES)));
  return head?.first === segment.index.head.first && head.previousTerm === segment.index.head.previousTerm;
}

async function indexIsSound(files: FileSystem, segment: Segment): Promise<boolean> {
  const { index } = segment;
  const file = index.seekPoints === null ? await readIndexFile(files, segment) : null;
  return file !== null && seekPointsIn(file, index) !== null && groupsIn(file, index.head) !== null;
}

/**
 * Rebuilds the index of a segment, and writes its records to `file` if there is one. Undamaged
 * entries come from the old file, the others from another replica. For a placeholder of missing
 * entries, it stops when one segment is full.
 */
async function rebuild(
  shard: ShardSegments,
  segment: Segment,
  file: OpenFile | null,
  fetch: FetchRecords,
): Promise<SegmentIndex | NotFound> {
  const { segmentIndexStrideBytes, segmentBytes } = shard.options.config;
  const { head, last } = segment.index;
  const limit = segment.index.isMissing ? segmentBytes : Number.POSITIVE_INFINITY;
  let index: SegmentIndex | null = null;
  while (index === null || (index.last < last && index.plainBytes < limit)) {
    const from = ((index?.last ?? head.first - 1) + 1) as Index;
    let records = await soundRecords(shard, segment, index?.bytes ?? SEGMENT_HEAD_BYTES, from);
    let { previousTerm } = head;
    if (records.length === 0) {
      const found = await fetch(from, PIECE_BYTES);
      if (typeof found === 'string') return found;
      records = found.records.filter(({ entry }) => entry.index <= last);
      previousTerm = found.previousTerm;
      const expected = index?.lastTerm ?? head.previousTerm;
      if (expected !== 0 && previousTerm !== expected) return 'none';
    }
    if (index === null) {
      index = new SegmentIndex({ ...head, previousTerm }, segmentIndexStrideBytes);
      await file?.write(0, [encodeSegmentHead(index.head)]);
    }
    const position = index.bytes;
    const piece = new ByteWriter(PIECE_BYTES);
    for (const record of records) {
      encodeSegmentRecord(piece, head.shard, record.entry, record.description);
      index.add(record, position + piece.length);
    }
    await file?.write(position, [piece.view()]);
  }
  return agree(index, segment.index) ? index : 'none';
}

/** Whether the rebuilt segment matches what its old index, or its neighbours, say about it. */
function agree(found: SegmentIndex, known: SegmentIndex): boolean {
  if (found.last < known.last) return known.isMissing;
  return found.lastTerm === known.lastTerm && (known.isMissing || found.bytes === known.bytes);
}

/**
 * Reads records of the old file from `position` on, where the entry `from` must begin. Returns none
 * if they are damaged.
 */
async function soundRecords(
  shard: ShardSegments,
  segment: Segment,
  position: number,
  from: Index,
): Promise<readonly SegmentRecord[]> {
  const records: SegmentRecord[] = [];
  let bytes = 0;
  await scanSegment(shard.options.files, segment, position, PIECE_BYTES, (record) => {
    if (record.entry.index !== from + records.length) return false;
    records.push(record);
    bytes += record.entry.data.length;
    return bytes < PIECE_BYTES;
  });
  return records;
}

/**
 * Replaces the old segment with the restored one. Missing entries that did not fit get a
 * placeholder and are fetched next.
 */
function takeOver(shard: ShardSegments, segment: Segment, index: SegmentIndex): void {
  const at = shard.segments.indexOf(segment);
  // Retention removed it while its files were written, and removes those next.
  if (at < 0) return;
  const { directory } = segment;
  index.keepOnlyBounds();
  shard.options.indexCache.forget(segment);
  const restored: Segment = {
    index,
    directory,
    written: index.bytes,
    handle: null,
    closed: true,
  };
  const next: Segment[] = [restored];
  if (index.last < segment.index.last) {
    const { last, lastTerm, endOffset, lastTimestamp } = segment.index;
    const head = { ...index.head, first: (index.last + 1) as Index, previousTerm: index.lastTerm };
    const firstOffset = Math.max(index.endOffset, segment.index.firstOffset);
    const bounds = { last, lastTerm, endOffset, lastTimestamp, firstOffset };
    next.push({ ...segment, index: SegmentIndex.missing(head, bounds) });
  }
  shard.segments.splice(at, 1, ...next);
}
