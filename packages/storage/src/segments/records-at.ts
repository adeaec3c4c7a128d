/**
 * Reads the records at known positions of a segment. Each file operation waits for a turn of the
 * event loop, which takes milliseconds on a busy node. So small records are read in *spans*: one
 * read brings those that lie close, and several spans are read at once.
 */
import { ifUnreadable, reading } from '../files/file-operations.ts';
import type { FileSystem } from '../files/ports.ts';
import { hasPlaceFor, SEGMENT_SUFFIX, type Segment, scanSegment, segmentPath } from './segment.ts';
import { decodeSegmentRecord, RECORD_HEADER_BYTES, type SegmentRecord } from './segment-format.ts';
import type { ShardSegments } from './shard-segments.ts';

/** The first read of a record. A larger record is then read with its exact size. */
const FIRST_READ_BYTES = 512;
/** The records of a span begin within this many bytes. */
const SPAN_BYTES = 64 * 1024;
/** About so many bytes of other records end a span. This limits what is read in vain. */
const GAP_BYTES_MAX = 8 * 1024;
/**
 * Spans that one caller reads at once. Their number doubles up to this, since a caller can stop
 * early. It is small, because all callers and the journal share the node's 8 threads.
 */
const SPANS_MAX = 4;
/** After a larger record, the next one is read alone: a span would seldom bring it whole. */
const SMALL_RECORD_BYTES = 16 * 1024;
const NO_BYTES = new Uint8Array(0);

/** The positions of a span's records. There is at least one. */
type Span = readonly number[];

/**
 * Yields the record at each of these ascending positions, or null if it is damaged or removed.
 * Records in between are not checked. No file is open while the caller has a record.
 */
export async function* recordsAt(
  shard: ShardSegments,
  segment: Segment,
  positions: readonly number[],
): AsyncGenerator<SegmentRecord | null> {
  const { files } = shard.options;
  let lastBytes = Number.POSITIVE_INFINITY;
  let spansMax = 1;
  for (let next = 0; next < positions.length; ) {
    let known: (SegmentRecord | null)[] = [null];
    if (lastBytes <= SMALL_RECORD_BYTES) {
      const endBytes = Math.max(FIRST_READ_BYTES, 2 * lastBytes);
      const spans = spansFrom(positions, next, spansMax, lastBytes + GAP_BYTES_MAX);
      known = await readSpans(shard, segment, spans, endBytes);
      spansMax = Math.min(SPANS_MAX, 2 * spansMax);
    }
    for (const inSpan of known) {
      const record = inSpan ?? (await readAlone(files, segment, positions[next] as number));
      next++;
      lastBytes = record === null ? Number.POSITIVE_INFINITY : bytesOf(record);
      yield record;
    }
  }
}

/** About the length of a record in its file. */
function bytesOf({ entry, description }: SegmentRecord): number {
  return RECORD_HEADER_BYTES + 4 * (description?.groups.length ?? 0) + entry.data.length;
}

function spansFrom(
  positions: readonly number[],
  first: number,
  spansMax: number,
  stepBytesMax: number,
): Span[] {
  const spans: Span[] = [];
  let span: number[] = [];
  for (let at = first; at < positions.length; at++) {
    const position = positions[at] as number;
    if (!continues(span, position, stepBytesMax)) {
      if (spans.length === spansMax) break;
      span = [];
      spans.push(span);
    }
    span.push(position);
  }
  return spans;
}

function continues(span: Span, position: number, stepBytesMax: number): boolean {
  if (span.length === 0) return false;
  return position - (span[0] as number) < SPAN_BYTES && position - (span.at(-1) as number) <= stepBytesMax;
}

/**
 * Reads each span up to `endBytes` after its last position. Returns a record for each position, or
 * null if the read has not brought it whole and sound.
 */
async function readSpans(
  shard: ShardSegments,
  segment: Segment,
  spans: readonly Span[],
  endBytes: number,
): Promise<(SegmentRecord | null)[]> {
  const contents = await reading(shard.options.files, segmentPath(segment, SEGMENT_SUFFIX), (file) =>
    Promise.all(
      spans.map((span) => {
        const start = span[0] as number;
        const end = Math.min((span.at(-1) as number) + endBytes, segment.written);
        return file.read(start, end - start).catch(ifUnreadable(NO_BYTES));
      }),
    ),
  ).catch(ifUnreadable<Uint8Array[]>([]));
  // A bad sector between the records would fail this span again and again, each time slowly.
  if (contents.includes(NO_BYTES)) shard.toCheck.add(segment);
  const { head } = segment.index;
  return spans.flatMap((span, at) =>
    span.map((position) => {
      const decoded = decodeSegmentRecord(
        contents[at] ?? NO_BYTES,
        position - (span[0] as number),
        head.shard,
      );
      return decoded.type === 'record' && hasPlaceFor(segment, decoded.record) ? decoded.record : null;
    }),
  );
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
