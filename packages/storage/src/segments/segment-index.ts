import { ByteReader, ByteWriter, crc32, DecodeError } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import type { Index, Term } from '@seriatim/raft';
import { countLeading } from '../runtime/count-leading.ts';
import { invariant } from '../runtime/invariant.ts';
import { checksumInSlices, encodeGroups, type Pause } from './group-index.ts';
import { SEEK_POINT_BYTES, SeekPoints } from './seek-points.ts';
import { SEGMENT_HEAD_BYTES, type SegmentHead, type SegmentRecord, savedBytesOf } from './segment-format.ts';

const INDEX_MAGIC = 0x58444e49; // "INDX"
const INDEX_VERSION = 1;
/** It has `savedBytes` as an f64 after the seek points. Only segments that need it get it. */
const COMPRESSED_INDEX_VERSION = 2;
const POSTINGS_MIN = 16;
const NO_POSTINGS = new Uint32Array(0);

/**
 * Describes a segment without reading it: its bounds, a sparse index of positions, and the group
 * index (group → positions). The index is in memory while the segment grows. When the segment is
 * closed, the index is written to a file of its own, and only the bounds stay in memory. If that
 * file is missing or damaged, the index is rebuilt from the segment.
 */
export class SegmentIndex {
  readonly head: SegmentHead;
  readonly #stride: number;
  #seekPoints: SeekPoints | null = new SeekPoints();
  /** The next entry at or after so many plain bytes gets a seek point. */
  #nextPoint = 0;
  #postings = NO_POSTINGS;
  #postingCount = 0;
  /** The index of the last entry. In an empty segment, it is the first index minus 1. */
  last: Index;
  lastTerm: Term;
  /** Length of the segment in bytes, its head included. */
  bytes: number = SEGMENT_HEAD_BYTES;
  /** How much longer the segment would be without compression. */
  savedBytes = 0;
  /** The offset of its first record, or -1 if it has no records. */
  firstOffset = -1;
  /** The offset after its last record, or -1 if it has no records. */
  endOffset = -1;
  firstTimestamp = -1;
  /** Highest time stamp in it. */
  lastTimestamp = -1;

  /**
   * Creates the index of a placeholder for entries that should be on disk but are missing. Only its
   * bounds are known.
   */
  static missing(
    head: SegmentHead,
    bounds: Pick<SegmentIndex, 'last' | 'lastTerm' | 'firstOffset' | 'endOffset' | 'lastTimestamp'>,
  ): SegmentIndex {
    return Object.assign(new SegmentIndex(head, 0), bounds, { bytes: 0 });
  }

  constructor(head: SegmentHead, strideBytes: number) {
    this.head = head;
    this.#stride = strideBytes;
    this.last = (head.first - 1) as Index;
    this.lastTerm = head.previousTerm;
  }

  /** Null: the seek points and the group index are only in the index file. */
  get seekPoints(): SeekPoints | null {
    return this.#seekPoints;
  }

  /** Its length without compression. So a segment takes the same records in either form. */
  get plainBytes(): number {
    return this.bytes + this.savedBytes;
  }

  get isMissing(): boolean {
    return this.bytes === 0;
  }

  /**
   * Whether the segment may hold a record at or after `offset`. Missing entries may have any offset
   * until their end is known.
   */
  mayReach(offset: number): boolean {
    return this.endOffset > offset || (this.isMissing && this.endOffset < 0);
  }

  /** Takes the next record, which ends at `end`. */
  add(record: SegmentRecord, end: number): void {
    if (this.plainBytes >= this.#nextPoint) {
      invariant(this.#seekPoints !== null, 'a segment with an index file does not grow');
      this.#seekPoints.add(record.entry.index, this.bytes, this.endOffset, this.lastTimestamp);
      this.#nextPoint = this.plainBytes + this.#stride;
    }
    const { description } = record;
    if (description !== null) {
      if (this.firstOffset < 0) {
        this.firstOffset = description.offset;
        this.firstTimestamp = description.timestamp;
      }
      this.endOffset = description.offset + description.count;
      this.lastTimestamp = Math.max(this.lastTimestamp, description.timestamp);
      for (const group of description.groups) this.#post(group, this.bytes);
      this.savedBytes += savedBytesOf(description, end - this.bytes);
    }
    this.last = record.entry.index;
    this.lastTerm = record.entry.term;
    this.bytes = end;
  }

  /**
   * Returns an offset below which every record of the segment is older than `timestamp`, or -1 if
   * there is none. Up to one stride of older records may follow, or more without seek points.
   */
  endOfOlder(timestamp: number, points: SeekPoints | null = this.#seekPoints): number {
    if (this.lastTimestamp < timestamp) return this.endOffset;
    return points?.offsetOfTime(timestamp) ?? -1;
  }

  /** Positions of the entries with records of a group in `[start, end)`, rising. */
  positionsOfGroup(group: number, start = 0, end: number = this.bytes): number[] {
    const countBelow = (position: number): number =>
      countLeading(this.#postingCount, (at) => (this.#postings[at * 2 + 1] as number) < position);
    const positions: number[] = [];
    for (let i = countBelow(start), to = countBelow(end); i < to; i++) {
      if (this.#postings[i * 2] === group) positions.push(this.#postings[i * 2 + 1] as number);
    }
    return positions;
  }

  /**
   * Encodes the index file of a closed segment, in parts: bounds, seek points and group index.
   * It works in small steps and lets other events run in between. No record may be added meanwhile.
   */
  async encode(pause: Pause): Promise<readonly [start: Uint8Array, groups: Uint8Array, end: Uint8Array]> {
    invariant(this.#seekPoints !== null, 'only an index in memory can be encoded');
    const points = this.#seekPoints.encoded();
    const groups = await encodeGroups(this.#postings.subarray(0, this.#postingCount * 2), pause);
    const groupsChecksum = await checksumInSlices(groups, pause);
    const writer = new ByteWriter(256 + points.length);
    writer
      .u32(INDEX_MAGIC)
      .u32(this.savedBytes === 0 ? INDEX_VERSION : COMPRESSED_INDEX_VERSION)
      .u32(this.head.shard)
      .f64(this.head.first)
      .f64(this.head.previousTerm);
    writer.f64(this.last).f64(this.lastTerm).f64(this.bytes).f64(this.firstOffset).f64(this.endOffset);
    writer
      .f64(this.firstTimestamp)
      .f64(this.lastTimestamp)
      .u32(points.length / SEEK_POINT_BYTES)
      .u32(groups.length);
    writer.raw(points);
    if (this.savedBytes !== 0) writer.f64(this.savedBytes);
    writer.u32(crc32(writer.view()));
    return [writer.view(), groups, new ByteWriter(4).u32(groupsChecksum).view()];
  }

  #post(group: number, position: number): void {
    if (this.#postingCount * 2 === this.#postings.length) {
      const grown = new Uint32Array(Math.max(POSTINGS_MIN, this.#postings.length * 2));
      grown.set(this.#postings);
      this.#postings = grown;
    }
    this.#postings[this.#postingCount * 2] = group;
    this.#postings[this.#postingCount * 2 + 1] = position;
    this.#postingCount++;
  }

  /** Frees the seek points and the group index, which are in a file now. */
  keepOnlyBounds(): void {
    this.#seekPoints = null;
    this.#postings = NO_POSTINGS;
    this.#postingCount = 0;
  }

  /**
   * Reads the bounds of an index file. Their checksum also covers the seek points. Returns null if
   * the file is damaged or has another version.
   */
  static decode(bytes: Uint8Array, shard: ShardId): SegmentIndex | null {
    try {
      const reader = new ByteReader(bytes);
      if (reader.u32() !== INDEX_MAGIC) return null;
      const version = reader.u32();
      if (version !== INDEX_VERSION && version !== COMPRESSED_INDEX_VERSION) return null;
      if (reader.u32() !== shard) return null;
      const head = { shard, first: reader.f64() as Index, previousTerm: reader.f64() as Term };
      const index = new SegmentIndex(head, 0);
      index.last = reader.f64() as Index;
      index.lastTerm = reader.f64() as Term;
      index.bytes = reader.f64();
      index.firstOffset = reader.f64();
      index.endOffset = reader.f64();
      index.firstTimestamp = reader.f64();
      index.lastTimestamp = reader.f64();
      const pointCount = reader.u32();
      reader.advance(4 + pointCount * SEEK_POINT_BYTES);
      if (version === COMPRESSED_INDEX_VERSION) index.savedBytes = reader.f64();
      const checked = reader.position;
      if (new ByteReader(bytes.subarray(checked)).u32() !== crc32(bytes.subarray(0, checked))) return null;
      index.keepOnlyBounds();
      return index;
    } catch (error) {
      if (error instanceof DecodeError) return null;
      throw error;
    }
  }
}

/** Length of the bounds, which {@link SegmentIndex.encode} writes before the seek points. */
export const BOUNDS_BYTES: number = 4 * 3 + 8 * 9 + 4 * 2;

/** How many bytes {@link SegmentIndex.decode} needs of an index file that begins with `start`. */
export function bytesBeforeGroups(start: Uint8Array): number {
  if (start.length < BOUNDS_BYTES) return BOUNDS_BYTES;
  const hasSavedBytes = new ByteReader(start, 4).u32() === COMPRESSED_INDEX_VERSION;
  return seekPointsEnd(start) + (hasSavedBytes ? 8 : 0) + 4;
}

function seekPointsEnd(start: Uint8Array): number {
  return BOUNDS_BYTES + new ByteReader(start, BOUNDS_BYTES - 8).u32() * SEEK_POINT_BYTES;
}

/** The seek points in the index file of a segment; null if they are damaged or not its own. */
export function seekPointsIn(file: Uint8Array, { head, last }: SegmentIndex): SeekPoints | null {
  const found = SegmentIndex.decode(file, head.shard);
  if (found?.head.first !== head.first || found.last !== last) return null;
  return new SeekPoints(file.subarray(BOUNDS_BYTES, seekPointsEnd(file)));
}

/** The group index in the index file of the segment with `head`; null if it is damaged. */
export function groupsIn(file: Uint8Array, head: SegmentHead): Uint8Array | null {
  if (file.length < BOUNDS_BYTES) return null;
  const view = new DataView(file.buffer, file.byteOffset, file.byteLength);
  if (view.getUint32(8, true) !== head.shard || view.getFloat64(12, true) !== head.first) return null;
  const length = view.getUint32(BOUNDS_BYTES - 4, true);
  const from = bytesBeforeGroups(file);
  const groups = file.subarray(from, from + length);
  // Zeros would pass as an empty index with its checksum.
  if (length === 0 || file.length < from + length + 4) return null;
  if (view.getUint32(from + length, true) !== crc32(groups)) return null;
  return groups;
}
