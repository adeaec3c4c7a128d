import type { Index } from '@seriatim/raft';
import { countLeading } from '../runtime/count-leading.ts';
import { SEGMENT_HEAD_BYTES } from './segment-format.ts';

/** The index of the entry that begins at the point. */
const INDEX = 0;
const POSITION = 8;
/** The offset of the next record, or -1 if none is known yet. */
const OFFSET = 16;
/** The highest time stamp before the point in the segment, or -1 if there is none. */
const TIMESTAMP = 24;
export const SEEK_POINT_BYTES = 32;

/**
 * The positions in a segment where reading can begin. They have the same bytes in memory as in the
 * index file. Without points, every read begins at the segment's first entry.
 */
export class SeekPoints {
  #view: DataView;
  #count: number;

  /** Copies `encoded`. */
  constructor(encoded: Uint8Array = new Uint8Array(0)) {
    this.#view = new DataView(new Uint8Array(encoded).buffer);
    this.#count = encoded.length / SEEK_POINT_BYTES;
  }

  get byteLength(): number {
    return this.#count * SEEK_POINT_BYTES;
  }

  encoded(): Uint8Array {
    return new Uint8Array(this.#view.buffer, 0, this.byteLength);
  }

  add(index: Index, position: number, offset: number, timestamp: number): void {
    const at = this.byteLength;
    if (at === this.#view.byteLength) {
      const grown = new Uint8Array(Math.max(2 * at, SEEK_POINT_BYTES));
      grown.set(this.encoded());
      this.#view = new DataView(grown.buffer);
    }
    this.#view.setFloat64(at + INDEX, index, true);
    this.#view.setFloat64(at + POSITION, position, true);
    this.#view.setFloat64(at + OFFSET, offset, true);
    this.#view.setFloat64(at + TIMESTAMP, timestamp, true);
    this.#count++;
  }

  /** Position of an entry at or before `index`. */
  positionOfIndex(index: Index): number {
    return this.#position(this.#countBelow(INDEX, index + 1) - 1);
  }

  /** A position at or after the end of the entry with this index. It may be Infinity. */
  positionAfterIndex(index: Index): number {
    return this.#position(this.#countBelow(INDEX, index + 1));
  }

  /** Reading from this position finds the record with `offset`. */
  positionOfOffset(offset: number): number {
    return this.#position(this.#countBelow(OFFSET, offset + 1) - 1);
  }

  /** A position at or after the end of the entry that has this offset. It may be Infinity. */
  positionAfterOffset(offset: number): number {
    return this.#position(this.#countBelow(OFFSET, offset + 1));
  }

  /** Reading from this position finds the first record at or after `timestamp`. */
  positionOfTime(timestamp: number): number {
    return this.#position(this.#countBelow(TIMESTAMP, timestamp) - 1);
  }

  /** The offset at {@link positionOfTime}, or -1 if no record lies before it. */
  offsetOfTime(timestamp: number): number {
    const count = this.#countBelow(TIMESTAMP, timestamp);
    return count === 0 ? -1 : this.#field(count - 1, OFFSET);
  }

  #position(point: number): number {
    if (point < 0) return SEGMENT_HEAD_BYTES;
    return point < this.#count ? this.#field(point, POSITION) : Number.POSITIVE_INFINITY;
  }

  #countBelow(field: number, value: number): number {
    return countLeading(this.#count, (point) => this.#field(point, field) < value);
  }

  #field(point: number, field: number): number {
    return this.#view.getFloat64(point * SEEK_POINT_BYTES + field, true);
  }
}
