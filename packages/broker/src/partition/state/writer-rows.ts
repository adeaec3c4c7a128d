/**
 * A group remembers the last run of each of its writers. So a retry of exactly this run gets the
 * original receipt. A writer has a row of {@link WRITER_STRIDE} numbers. The first writer's row is
 * in the group's record, the others are here.
 */
import type { ByteReader, ByteWriter } from '@seriatim/bytes';

/** Most writers that a group remembers, the inline one included. */
export const GROUP_WRITERS_MAX = 64;

/** Place of the producer's id in a row; 0: the row is free. The next constants are places too. */
export const WRITER_PRODUCER = 0;
/** The producer's epoch. Runs with a lower epoch are refused. */
export const WRITER_EPOCH = 1;
/** Producer's sequence of the first message of its last run. */
export const WRITER_SEQUENCE = 2;
/** Messages of the run. */
export const WRITER_COUNT = 3;
/** CRC-32 of the run's bytes. */
export const WRITER_CHECKSUM = 4;
/** Receipt of the last run: offset of its first message. */
export const WRITER_FIRST_OFFSET = 5;
/** Receipt of the last run: sequence of its first message in the group. */
export const WRITER_FIRST_SEQUENCE = 6;
/** Receipt of the last run: its time stamp. */
export const WRITER_TIMESTAMP = 7;
/**
 * Log index of the last run. The writer with the smallest index is displaced first. If two are
 * equal, the smaller offset decides.
 */
export const WRITER_INDEX = 8;
/** Numbers in a row. */
export const WRITER_STRIDE = 9;

const ROWS_AT_FIRST = 2;
const NO_ROWS = new Float64Array(0);

/** The writers of one group beyond the inline one, at most {@link GROUP_WRITERS_MAX} - 1. */
export class WriterRows {
  /**
   * Highest producer id that was displaced in this group. An unknown producer up to this id can't
   * begin at sequence 1, because its run may be a late retry of a stored one. Guarantee G3 prefers
   * a refusal to storing a message twice.
   */
  displacedProducer = 0;
  #rows: Float64Array = NO_ROWS;
  #count = 0;

  get count(): number {
    return this.#count;
  }

  get rows(): Float64Array {
    return this.#rows;
  }

  /** Where the producer's row begins in {@link rows}, or -1. */
  find(producer: number): number {
    const rows = this.#rows;
    const end = this.#count * WRITER_STRIDE;
    for (let at = 0; at < end; at += WRITER_STRIDE) if (rows[at] === producer) return at;
    return -1;
  }

  /** Where a new row begins; it must be filled at once. */
  add(): number {
    const at = this.#count++ * WRITER_STRIDE;
    if (at === this.#rows.length) {
      const larger = new Float64Array(Math.max(ROWS_AT_FIRST * WRITER_STRIDE, this.#rows.length * 2));
      larger.set(this.#rows);
      this.#rows = larger;
    }
    return at;
  }

  /** Where the row of the longest idle writer begins; -1 without rows. */
  longestIdle(): number {
    const rows = this.#rows;
    const end = this.#count * WRITER_STRIDE;
    let found = -1;
    for (let at = 0; at < end; at += WRITER_STRIDE)
      if (found < 0 || idleLonger(rows, at, rows, found)) found = at;
    return found;
  }

  /** Makes all writers count as idle for longer than any that writes from now on. */
  forgetIndexes(): void {
    for (let at = WRITER_INDEX; at < this.#count * WRITER_STRIDE; at += WRITER_STRIDE) this.#rows[at] = 0;
  }

  copy(): WriterRows {
    const copy = new WriterRows();
    copy.displacedProducer = this.displacedProducer;
    copy.#rows = this.#rows.slice();
    copy.#count = this.#count;
    return copy;
  }

  write(writer: ByteWriter): void {
    writer.varint(this.displacedProducer);
    writer.varint(this.#count);
    for (let at = 0; at < this.#count * WRITER_STRIDE; at++) writer.varint(this.#rows[at] as number);
  }

  static read(reader: ByteReader): WriterRows {
    const writers = new WriterRows();
    writers.displacedProducer = reader.varint();
    const count = reader.varint();
    for (let row = 0; row < count; row++) {
      const at = writers.add();
      for (let field = 0; field < WRITER_STRIDE; field++) writers.#rows[at + field] = reader.varint();
    }
    return writers;
  }
}

/**
 * True when writer row `a` was used before writer row `b`. Of writers that came with a moved group,
 * the order is not known: the offsets decide, so that all replicas choose the same one.
 */
export function idleLonger(a: Float64Array, atA: number, b: Float64Array, atB: number): boolean {
  const indexA = a[atA + WRITER_INDEX] as number;
  const indexB = b[atB + WRITER_INDEX] as number;
  if (indexA !== indexB) return indexA < indexB;
  return (a[atA + WRITER_FIRST_OFFSET] as number) < (b[atB + WRITER_FIRST_OFFSET] as number);
}
