/**
 * Copies a shard's records to another node, which receives an image and lacks the records below it.
 * They are sent in pieces. A piece begins like a segment: a head with the index of its first entry
 * and the term before it, then records. Both sides verify every byte. If the sender can't read some
 * entries, it sends two heads and no records. The second head tells where the next piece begins.
 */
import { ByteWriter } from '@seriatim/bytes';
import type { LogPosition, ShardId } from '@seriatim/multiraft';
import type { Index, Term } from '@seriatim/raft';
import { StorageError } from '../files/ports.ts';
import { seekPointsOf } from './index-lookup.ts';
import { type Segment, scanSegment } from './segment.ts';
import {
  decodeSegmentHead,
  decodeSegmentRecord,
  encodeSegmentHead,
  encodeSegmentRecord,
  SEGMENT_HEAD_BYTES,
  type SegmentHead,
  type SegmentRecord,
} from './segment-format.ts';
import type { FetchRecords } from './segment-restoration.ts';
import type { ShardSegments } from './shard-segments.ts';

/** Approximate bytes of data in a piece. It has at least one record. */
const PIECE_BYTES = 256 * 1024;

/** A decoded piece. */
export interface RecordPiece {
  readonly head: SegmentHead;
  /**
   * Records from `head.first` on, without gaps. There is at least one, unless `missingTo` is set.
   */
  readonly records: readonly SegmentRecord[];
  /**
   * Set if the sender can't read the entries from `head.first` on: the position of the last one.
   * null if it sends records.
   */
  readonly missingTo: LogPosition | null;
}

/**
 * Yields pieces with all records up to `to` that are kept. They must already be in files. If a
 * segment is damaged, `fetch` gets the records from another replica. If that fails too, a piece
 * tells which entries are missing. Records that are removed meanwhile are left out, and so are
 * those up to `after`.
 */
export async function* copyRecords(
  shard: ShardSegments,
  to: Index,
  fetch: FetchRecords,
  after?: LogPosition,
): AsyncGenerator<Uint8Array, void> {
  let from = after === undefined ? shard.first : ((after.index + 1) as Index);
  let previousTerm: Term | null = after?.term ?? null;
  while (from <= to) {
    const segment = shard.segmentFrom(from);
    if (segment === undefined) return;
    const { head } = segment.index;
    if (from <= head.first || previousTerm === null) {
      from = head.first;
      previousTerm = head.previousTerm;
    }
    const piece: SegmentRecord[] = [];
    let bytes = 0;
    const start = (await seekPointsOf(shard, segment)).positionOfIndex(from);
    const end = await scanSegment(shard.options.files, segment, start, PIECE_BYTES, (record) => {
      if (record.entry.index < from) return true;
      if (record.entry.index > to) return false;
      piece.push(record);
      bytes += record.entry.data.length;
      return bytes < PIECE_BYTES;
    });
    if (piece.length === 0) {
      // The file has none of these records yet.
      if (end !== 'damaged' && end !== 'gone') return;
      const found = await fetch(from, PIECE_BYTES);
      if (typeof found !== 'string') {
        piece.push(...found.records.filter(({ entry }) => entry.index <= to));
        bytes = piece.reduce((sum, { entry }) => sum + entry.data.length, 0);
        // If the first segment is damaged, its own previous term may be unknown.
        if (from === shard.first) previousTerm = found.previousTerm;
      }
    }
    const last = piece.at(-1);
    if (last === undefined) {
      // The segment was removed or restored meanwhile. Continue with the current ones.
      if (!shard.segments.includes(segment)) {
        from = Math.max(from, shard.first) as Index;
        continue;
      }
      yield encodeMissing({ shard: head.shard, first: from, previousTerm }, segment);
      from = (segment.index.last + 1) as Index;
      previousTerm = null;
      continue;
    }
    yield encodePiece({ shard: head.shard, first: from, previousTerm }, piece, bytes);
    from = (last.entry.index + 1) as Index;
    previousTerm = last.entry.term;
  }
}

/**
 * Reads a piece. Throws a StorageError of code `io` for bytes that are not a piece of this shard.
 */
export function decodePiece(bytes: Uint8Array, shard: ShardId): RecordPiece {
  const head = decodeSegmentHead(bytes);
  if (head === null || head.shard !== shard)
    throw new StorageError('io', `records sent for shard ${shard}: wrong head`);
  const behind =
    bytes.length === 2 * SEGMENT_HEAD_BYTES ? decodeSegmentHead(bytes.subarray(SEGMENT_HEAD_BYTES)) : null;
  if (behind !== null) {
    const missingTo = { index: (behind.first - 1) as Index, term: behind.previousTerm };
    return { head, records: [], missingTo };
  }
  const records: SegmentRecord[] = [];
  for (let at = SEGMENT_HEAD_BYTES; at < bytes.length; ) {
    const decoded = decodeSegmentRecord(bytes, at, shard);
    const expected = head.first + records.length;
    if (decoded.type !== 'record' || decoded.record.entry.index !== expected) {
      throw new StorageError(
        'io',
        `records sent for shard ${shard}: entry ${expected} is damaged or missing`,
      );
    }
    records.push(decoded.record);
    at = decoded.end;
  }
  if (records.length === 0) throw new StorageError('io', `records sent for shard ${shard}: an empty piece`);
  return { head, records, missingTo: null };
}

function encodeMissing(head: SegmentHead, { index }: Segment): Uint8Array {
  const behind = { shard: head.shard, first: (index.last + 1) as Index, previousTerm: index.lastTerm };
  const writer = new ByteWriter(2 * SEGMENT_HEAD_BYTES);
  return writer.raw(encodeSegmentHead(head)).raw(encodeSegmentHead(behind)).view();
}

/** A piece with these records. `dataBytes`: about how many bytes their entries have. */
export function encodePiece(
  head: SegmentHead,
  records: readonly SegmentRecord[],
  dataBytes: number,
): Uint8Array {
  const writer = new ByteWriter(SEGMENT_HEAD_BYTES + records.length * 80 + dataBytes);
  writer.raw(encodeSegmentHead(head));
  for (const { entry, description } of records) encodeSegmentRecord(writer, head.shard, entry, description);
  return writer.view();
}
