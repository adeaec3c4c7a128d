/** One segment file and what is known of it. */

import { join } from 'node:path/posix';
import type { Clock } from '@seriatim/multiraft';
import { ifMissing, ifUnreadable, reading, readWholeFile, unlinkIfThere } from '../files/file-operations.ts';
import { type FileSystem, type OpenFile, StorageError } from '../files/ports.ts';
import type { Pause } from './group-index.ts';
import { GroupOutline } from './group-outline.ts';
import { decodeSegmentRecord, type SegmentRecord } from './segment-format.ts';
import { BOUNDS_BYTES, bytesBeforeGroups, type SegmentIndex } from './segment-index.ts';

export const SEGMENT_SUFFIX = '.segment';
export const INDEX_SUFFIX = '.index';

/** A segment; open for appending while {@link handle} is set. */
export interface Segment {
  readonly index: SegmentIndex;
  readonly directory: string;
  /** Bytes that are in the file: less than `index.bytes` while pieces wait. */
  written: number;
  handle: OpenFile | null;
  /** No more records come. */
  closed: boolean;
}

/** How a scan of a segment ended. `gone`: there is no such file. */
export type ScanEnd = 'end' | 'stopped' | 'damaged' | 'gone';

/** Path of a segment's file or of its index file. */
export function segmentPath(segment: Segment, suffix: string): string {
  return join(segment.directory, segmentName(segment.index.head.first, suffix));
}

/** File name of a segment or its index, by the segment's first index. */
export function segmentName(first: number, suffix: string): string {
  return `${String(first).padStart(16, '0')}${suffix}`;
}

/**
 * Reads records from `position` on, in windows of about `windowBytes`, until `visit` returns false.
 * Each record's checksums and its place in the log are verified before it is given; the data is a
 * view into memory that belongs to the caller.
 */
export async function scanSegment(
  files: FileSystem,
  segment: Segment,
  position: number,
  windowBytes: number,
  visit: (record: SegmentRecord, position: number) => boolean,
): Promise<ScanEnd> {
  if (segment.index.isMissing) return 'damaged';
  if (segment.written === 0) return 'end';
  const file = await files.open(segmentPath(segment, SEGMENT_SUFFIX), 'read').catch(ifMissing(null));
  if (file === null) return 'gone';
  try {
    return await scanFile(file, segment, position, windowBytes, visit);
  } catch (error) {
    // A sector that the disk can't read is damage like any other: another replica has the records.
    if (error instanceof StorageError && error.code === 'io') return 'damaged';
    throw error;
  } finally {
    await file.close();
  }
}

/** False for a sound record in the wrong place: the file is not this segment's. */
export function hasPlaceFor({ index }: Segment, { entry }: SegmentRecord): boolean {
  return entry.index >= index.head.first && entry.index <= index.last;
}

async function scanFile(
  file: OpenFile,
  segment: Segment,
  position: number,
  windowBytes: number,
  visit: (record: SegmentRecord, position: number) => boolean,
): Promise<ScanEnd> {
  const { shard } = segment.index.head;
  const limit = segment.written;
  let from = position;
  let needed = windowBytes;
  let expected = 0;
  while (from < limit) {
    const wanted = Math.min(Math.max(needed, windowBytes), limit - from);
    const bytes = await file.read(from, wanted);
    let at = 0;
    while (at < bytes.length) {
      const decoded = decodeSegmentRecord(bytes, at, shard);
      if (decoded.type === 'damaged' || decoded.type === 'damagedData') return 'damaged';
      if (decoded.type === 'short') {
        needed = decoded.bytes;
        break;
      }
      const { index } = decoded.record.entry;
      if (!hasPlaceFor(segment, decoded.record) || (expected > 0 && index !== expected)) return 'damaged';
      expected = index + 1;
      if (!visit(decoded.record, from + at)) return 'stopped';
      at = decoded.end;
    }
    from += at;
    // The written part of a file ends with a complete record. An incomplete record there, or a file
    // that ends early, is damage.
    const isShort = at < bytes.length;
    if (bytes.length < wanted || (isShort && from + needed > limit)) return 'damaged';
  }
  return 'end';
}

/**
 * Writes a segment's index file in one atomic step. The file and all names in the directory are
 * durable when it resolves. Returns the file's length, and the outline of its group index.
 */
export async function writeIndexFile(
  { files, clock }: { readonly files: FileSystem; readonly clock: Clock },
  segment: Segment,
  index: SegmentIndex,
): Promise<{ readonly bytes: number; readonly outline: GroupOutline }> {
  const path = segmentPath(segment, INDEX_SUFFIX);
  const parts = await index.encode(pauseOn(clock));
  const outline = await GroupOutline.of(parts[1], parts[0].length, pauseOn(clock));
  await unlinkIfThere(files, `${path}.new`);
  const file = await files.create(`${path}.new`);
  try {
    await file.write(0, parts);
    await file.sync();
  } catch (error) {
    await files.unlink(`${path}.new`);
    throw error;
  } finally {
    await file.close();
  }
  await files.rename(`${path}.new`, path);
  await files.syncDirectory(segment.directory);
  return { bytes: parts.reduce((sum, { length }) => sum + length, 0), outline };
}

/** A pause of one turn of the clock's event loop. */
export function pauseOn(clock: Clock): Pause {
  return () => new Promise((resolve) => clock.soon(resolve));
}

/** The bounds and seek points of an index file, unchecked; null if it can't be read. */
export function readBeforeGroups(files: FileSystem, path: string): Promise<Uint8Array | null> {
  return reading(files, path, async (file) => {
    const length = bytesBeforeGroups(await file.read(0, BOUNDS_BYTES));
    return file.read(0, Math.min(length, await file.size()));
  }).catch(ifUnreadable(null));
}

/** A segment's index file; null if it is missing or can't be read. */
export function readIndexFile(files: FileSystem, segment: Segment): Promise<Uint8Array | null> {
  return readWholeFile(files, segmentPath(segment, INDEX_SUFFIX)).catch(ifUnreadable(null));
}
