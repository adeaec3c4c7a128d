/**
 * Reads the records at known positions of a segment. Each file operation waits for a turn of the
 * event loop, which takes milliseconds on a busy node. So records that lie close share one read.
 */
import { ifUnreadable, reading } from '../files/file-operations.ts';
import type { FileSystem } from '../files/ports.ts';
import { SEGMENT_SUFFIX, type Segment, scanSegment, segmentPath } from './segment.ts';
import { decodeSegmentRecord, type SegmentRecord } from './segment-format.ts';

/** The first read of a record. A larger record is then read with its exact size. */
const FIRST_READ_BYTES = 512;

/**
 * Reads the record at `positions[from]`, and following ones that begin less than `spanBytes` after
 * it. Returns at least one. Null stands for a record that can't be read. Damage between the records
 * has no effect. The positions must ascend.
 */
export async function recordsAt(
  files: FileSystem,
  segment: Segment,
  positions: readonly number[],
  from: number,
  spanBytes: number,
): Promise<(SegmentRecord | null)[]> {
  const start = positions[from] as number;
  let to = from + 1;
  while (to < positions.length && (positions[to] as number) < start + spanBytes) to++;
  const records = to > from + 1 ? await readTogether(files, segment, positions.slice(from, to)) : [];
  return records.length > 0 ? records : [await readAlone(files, segment, start)];
}

/** Stops before the first record that is damaged, or that one read does not bring whole. */
async function readTogether(
  files: FileSystem,
  segment: Segment,
  positions: readonly number[],
): Promise<SegmentRecord[]> {
  const start = positions[0] as number;
  const end = Math.min((positions.at(-1) as number) + FIRST_READ_BYTES, segment.written);
  const bytes = await reading(files, segmentPath(segment, SEGMENT_SUFFIX), (file) =>
    file.read(start, Math.max(0, end - start)),
  ).catch(ifUnreadable(new Uint8Array(0)));
  const { head, last } = segment.index;
  const records: SegmentRecord[] = [];
  for (const position of positions) {
    const decoded = decodeSegmentRecord(bytes, position - start, head.shard);
    if (decoded.type !== 'record') break;
    // A sound record in the wrong place: the file is not this segment's.
    const { index } = decoded.record.entry;
    if (index < head.first || index > last) break;
    records.push(decoded.record);
  }
  return records;
}

async function readAlone(
  files: FileSystem,
  segment: Segment,
  position: number,
): Promise<SegmentRecord | null> {
  const records: SegmentRecord[] = [];
  await scanSegment(files, segment, position, FIRST_READ_BYTES, (record) => {
    records.push(record);
    return false;
  });
  return records[0] ?? null;
}
