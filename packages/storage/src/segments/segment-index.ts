import { ByteReader, ByteWriter, crc32, DecodeError } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import type { Index, Term } from '@seriatim/raft';
import { checksumInSlices, encodeGroups, type Pause, searchGroups } from './group-index.ts';
import { SEGMENT_HEAD_BYTES, type SegmentHead, type SegmentRecord } from './segment-format.ts';

const INDEX_MAGIC = 0x58444e49; // "INDX"
const INDEX_VERSION = 1;
const POSTINGS_MIN = 16;

/** A position where reading can begin, and what is known about the entries before it. */
interface SeekPoint {
  readonly index: number;
  readonly position: number;
  /** The offset of the next record, or -1 if none is known yet. */
  readonly offset: number;
  /** The highest time stamp before this position in the segment, or -1 if there is none. */
  readonly timestamp: number;
}

/**
 * Describes a segment without reading it: its bounds, a sparse index of positions, and the group
 * index (group → positions). The index is in memory while the segment grows. When the segment is
 * closed, the index is written to a file of its own. If that file is missing or damaged, the index
 * is rebuilt from the segment.
 */
export class SegmentIndex {
  readonly head: SegmentHead;
  readonly #stride: number;
  readonly #seekPoints: SeekPoint[] = [];
  #postings = new Uint32Array(POSTINGS_MIN);
  #postingCount = 0;
  /** The index of the last entry. In an empty segment, it is the first index minus 1. */
  last: Index;
  lastTerm: Term;
  /** Length of the segment in bytes, its head included. */
  bytes: number = SEGMENT_HEAD_BYTES;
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
    const before = this.#seekPoints[this.#seekPoints.length - 1];
    if (before === undefined || this.bytes - before.position >= this.#stride) {
      const { endOffset: offset, lastTimestamp: timestamp, bytes: position } = this;
      this.#seekPoints.push({ index: record.entry.index, position, offset, timestamp });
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
    }
    this.last = record.entry.index;
    this.lastTerm = record.entry.term;
    this.bytes = end;
  }

  /** Position of an entry at or before `index`. */
  positionOfIndex(index: Index): number {
    return positionOf(this.#last((point) => point.index <= index));
  }

  /** A position at or after the end of the entry with this index. */
  positionAfterIndex(index: Index): number {
    return this.#seekPoints[this.#count((point) => point.index <= index)]?.position ?? this.bytes;
  }

  /** Reading from this position finds the record with `offset`. */
  positionOfOffset(offset: number): number {
    return positionOf(this.#last((point) => point.offset <= offset));
  }

  /** Reading from this position finds the first record at or after `timestamp`. */
  positionOfTime(timestamp: number): number {
    return positionOf(this.#last((point) => point.timestamp < timestamp));
  }

  /**
   * Returns an offset below which every record of the segment is older than `timestamp`, or -1 if
   * there is none. Up to one stride of older records may follow.
   */
  endOfOlder(timestamp: number): number {
    if (this.lastTimestamp < timestamp) return this.endOffset;
    return this.#last((point) => point.timestamp < timestamp)?.offset ?? -1;
  }

  /** Positions of the entries with records of a group, rising. */
  positionsOfGroup(group: number): number[] {
    const positions: number[] = [];
    for (let i = 0; i < this.#postingCount; i++) {
      if (this.#postings[i * 2] === group) positions.push(this.#postings[i * 2 + 1] as number);
    }
    return positions;
  }

  /**
   * Encodes the index file of a closed segment, in parts: bounds, seek points and group index.
   * It works in small steps and lets other events run in between. No record may be added meanwhile.
   */
  async encode(pause: Pause): Promise<readonly Uint8Array[]> {
    const groups = await encodeGroups(this.#postings.subarray(0, this.#postingCount * 2), pause);
    const groupsChecksum = await checksumInSlices(groups, pause);
    const writer = new ByteWriter(256 + this.#seekPoints.length * 32);
    writer
      .u32(INDEX_MAGIC)
      .u32(INDEX_VERSION)
      .u32(this.head.shard)
      .f64(this.head.first)
      .f64(this.head.previousTerm);
    writer.f64(this.last).f64(this.lastTerm).f64(this.bytes).f64(this.firstOffset).f64(this.endOffset);
    writer.f64(this.firstTimestamp).f64(this.lastTimestamp).u32(this.#seekPoints.length).u32(groups.length);
    for (const { index, position, offset, timestamp } of this.#seekPoints) {
      writer.f64(index).f64(position).f64(offset).f64(timestamp);
    }
    writer.u32(crc32(writer.view()));
    return [writer.view(), groups, new ByteWriter(4).u32(groupsChecksum).view()];
  }

  #post(group: number, position: number): void {
    if (this.#postingCount * 2 === this.#postings.length) {
      const grown = new Uint32Array(this.#postings.length * 2);
      grown.set(this.#postings);
      this.#postings = grown;
    }
    this.#postings[this.#postingCount * 2] = group;
    this.#postings[this.#postingCount * 2 + 1] = position;
    this.#postingCount++;
  }

  /** Frees the memory of the group index, which is in a file now. */
  dropGroups(): void {
    this.#postings = new Uint32Array(0);
    this.#postingCount = 0;
  }

  #last(holds: (point: SeekPoint) => boolean): SeekPoint | undefined {
    return this.#seekPoints[this.#count(holds) - 1];
  }

  /** How many seek points at the start fulfil `holds`. */
  #count(holds: (point: SeekPoint) => boolean): number {
    let low = 0;
    let high = this.#seekPoints.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (holds(this.#seekPoints[middle] as SeekPoint)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * Reads the bounds and seek points of an index file, but not its groups. Returns null if the
   * file is damaged or has another version.
   */
  static decode(bytes: Uint8Array, shard: ShardId, strideBytes: number): SegmentIndex | null {
    try {
      const reader = new ByteReader(bytes);
      if (reader.u32() !== INDEX_MAGIC || reader.u32() !== INDEX_VERSION || reader.u32() !== shard)
        return null;
      const head = { shard, first: reader.f64() as Index, previousTerm: reader.f64() as Term };
      const index = new SegmentIndex(head, strideBytes);
      index.last = reader.f64() as Index;
      index.lastTerm = reader.f64() as Term;
      index.bytes = reader.f64();
      index.firstOffset = reader.f64();
      index.endOffset = reader.f64();
      index.firstTimestamp = reader.f64();
      index.lastTimestamp = reader.f64();
      const pointCount = reader.u32();
      reader.advance(4);
      const checked = reader.position + pointCount * 32;
      if (new ByteReader(bytes.subarray(checked)).u32() !== crc32(bytes.subarray(0, checked))) return null;
      for (let i = 0; i < pointCount; i++) {
        const point = {
          index: reader.f64(),
          position: reader.f64(),
          offset: reader.f64(),
          timestamp: reader.f64(),
        };
        index.#seekPoints.push(point);
      }
      return index;
    } catch (error) {
      if (error instanceof DecodeError) return null;
      throw error;
    }
  }
}

const positionOf = (point: SeekPoint | undefined): number => point?.position ?? SEGMENT_HEAD_BYTES;

/** Length of the bounds, which {@link SegmentIndex.encode} writes before the seek points. */
export const BOUNDS_BYTES: number = 4 * 3 + 8 * 9 + 4 * 2;

/** How many bytes {@link SegmentIndex.decode} needs of an index file that begins with `start`. */
export function bytesBeforeGroups(start: Uint8Array): number {
  if (start.length < BOUNDS_BYTES) return BOUNDS_BYTES;
  return BOUNDS_BYTES + new ByteReader(start, BOUNDS_BYTES - 8).u32() * 32 + 4;
}

/**
 * Positions of a group from the index file of the segment with `head`; null when its group index is
 * damaged.
 */
export function groupPositionsIn(file: Uint8Array, head: SegmentHead, group: number): number[] | null {
  if (file.length < BOUNDS_BYTES) return null;
  const view = new DataView(file.buffer, file.byteOffset, file.byteLength);
  if (view.getUint32(8, true) !== head.shard || view.getFloat64(12, true) !== head.first) return null;
  const length = view.getUint32(BOUNDS_BYTES - 4, true);
  const from = bytesBeforeGroups(file);
  const groups = file.subarray(from, from + length);
  if (groups.length < length || file.length < from + length + 4) return null;
  if (view.getUint32(from + length, true) !== crc32(groups)) return null;
  return searchGroups(groups, group);
}
