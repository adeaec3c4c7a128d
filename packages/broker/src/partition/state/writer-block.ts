/**
 * The writers of one group, packed. The values of a field lie close together. So a block stores the
 * lowest one as a base, and each row has only the bits for its distance from that. A row then takes
 * 11 to 25 bytes in place of 72, and can still be read and changed in place.
 *
 * A block exists only in memory. It has: f64 highest displaced producer, f64 the same of the named
 * ones, u16 rows, u16 bits of a row, each field's u8 bits, each field's base, and the rows. A base
 * is rounded down to an f32. Only the time stamp is always too large for that, and has an f64.
 */
import { WRITER_CHECKSUM, WRITER_STRIDE, WRITER_TIMESTAMP } from './writer-rows.ts';

const DISPLACED = 0;
const DISPLACED_NAMED = 8;
const COUNT = 16;
const ROW_BITS = 18;
const WIDTHS = 20;
const BASES = WIDTHS + WRITER_STRIDE;
const TIME_BASE = BASES + 4 * WRITER_STRIDE;
const ROWS = TIME_BASE + 8;
const WIDTH_MAX = 53;
const POWERS = Float64Array.from({ length: WIDTH_MAX + 1 }, (_, bits) => 2 ** bits);
/** One access of 32 bits covers this many, wherever they begin in a byte. */
const PART_BITS = 24;
const PART = 1 << PART_BITS;

/** A view must have this many bytes after its last block. */
export const BLOCK_PADDING_BYTES = 4;

/** The bits and the base of each field. */
export interface RowLayout {
  readonly widths: readonly number[];
  readonly bases: readonly number[];
  readonly rowBits: number;
}

export const blockBytes = (count: number, rowBits: number): number => ROWS + ((count * rowBits + 7) >>> 3);

/** The smallest layout for these rows in which each field has at least its `widthsMin`. */
export function layoutOf(rows: readonly number[], widthsMin: readonly number[]): RowLayout {
  const widths: number[] = [];
  const bases: number[] = [];
  let rowBits = 0;
  for (let field = 0; field < WRITER_STRIDE; field++) {
    let low = field === WRITER_CHECKSUM ? 0 : Number.POSITIVE_INFINITY;
    let high = field === WRITER_CHECKSUM ? 0xffff_ffff : 0;
    for (let at = field; at < rows.length; at += WRITER_STRIDE) {
      low = Math.min(low, rows[at] as number);
      high = Math.max(high, rows[at] as number);
    }
    if (field !== WRITER_TIMESTAMP && Math.fround(low) !== low)
      low = Math.floor(Math.fround(low * (1 - 2 ** -23)));
    let width = Math.min(widthsMin[field] ?? 0, WIDTH_MAX);
    while (high - low >= (POWERS[width] as number)) width++;
    widths.push(width);
    bases.push(low);
    rowBits += width;
  }
  return { widths, bases, rowBits };
}

/** Reads and changes the block that begins at {@link start}. A *slot* is the number of a row. */
export class WriterBlock {
  view: DataView = new DataView(new ArrayBuffer(0));
  start = 0;

  get count(): number {
    return this.view.getUint16(this.start + COUNT, true);
  }

  get rowBits(): number {
    return this.view.getUint16(this.start + ROW_BITS, true);
  }

  displaced(isNamed: boolean): number {
    return this.view.getFloat64(this.start + (isNamed ? DISPLACED_NAMED : DISPLACED), true);
  }

  setDisplaced(any: number, named: number): void {
    this.view.setFloat64(this.start + DISPLACED, any, true);
    this.view.setFloat64(this.start + DISPLACED_NAMED, named, true);
  }

  /** The producer's slot, or -1. The producer is the first field. */
  find(producer: number): number {
    const { count, rowBits, start, view } = this;
    if (!holds(view, start, 0, producer)) return -1;
    const width = widthOf(view, start, 0);
    const distance = producer - baseOf(view, start, 0);
    for (let slot = 0, bit = this.#bitOf(0); slot < count; slot++, bit += rowBits)
      if (readBits(view, bit, width) === distance) return slot;
    return -1;
  }

  /** Returns one field of all rows, followed by `last`. */
  column(field: number, last: number): number[] {
    const { count, rowBits, start, view } = this;
    const base = baseOf(view, start, field);
    const width = widthOf(view, start, field);
    let bit = this.#bitOf(0);
    for (let before = 0; before < field; before++) bit += widthOf(view, start, before);
    const values = new Array<number>(count + 1);
    values[count] = last;
    for (let slot = 0; slot < count; slot++, bit += rowBits) values[slot] = base + readBits(view, bit, width);
    return values;
  }

  read(slot: number, into: Float64Array): void {
    const { start, view } = this;
    for (let field = 0, bit = this.#bitOf(slot); field < WRITER_STRIDE; field++) {
      const width = widthOf(view, start, field);
      into[field] = baseOf(view, start, field) + readBits(view, bit, width);
      bit += width;
    }
  }

  fits(row: Float64Array): boolean {
    const { start, view } = this;
    for (let field = 0; field < WRITER_STRIDE; field++)
      if (!holds(view, start, field, row[field] as number)) return false;
    return true;
  }

  /** The present widths, with `spareBits` more for each field that `row` does not fit. */
  widthsFor(row: Float64Array, spareBits: number): number[] {
    const { start, view } = this;
    const widths: number[] = [];
    for (let field = 0; field < WRITER_STRIDE; field++)
      widths.push(
        widthOf(view, start, field) + (holds(view, start, field, row[field] as number) ? 0 : spareBits),
      );
    return widths;
  }

  /** The row at `rows[from]` must fit. The slot {@link count} adds it, and needs the space. */
  write(slot: number, rows: ArrayLike<number>, from = 0): void {
    const { start, view } = this;
    if (slot === this.count) this.view.setUint16(this.start + COUNT, slot + 1, true);
    for (let field = 0, bit = this.#bitOf(slot); field < WRITER_STRIDE; field++) {
      const width = widthOf(view, start, field);
      writeBits(view, bit, width, (rows[from + field] as number) - baseOf(view, start, field));
      bit += width;
    }
  }

  /** Replaces all rows. The block must have {@link blockBytes}. */
  fill({ bases, rowBits, widths }: RowLayout, rows: readonly number[]): void {
    const { start, view } = this;
    view.setUint16(start + COUNT, 0, true);
    view.setUint16(start + ROW_BITS, rowBits, true);
    for (let field = 0; field < WRITER_STRIDE; field++) {
      view.setUint8(start + WIDTHS + field, widths[field] as number);
      view.setFloat32(start + BASES + 4 * field, bases[field] as number, true);
    }
    view.setFloat64(start + TIME_BASE, bases[WRITER_TIMESTAMP] as number, true);
    for (let at = 0; at < rows.length; at += WRITER_STRIDE) this.write(this.count, rows, at);
  }

  #bitOf(slot: number): number {
    return 8 * (this.start + ROWS) + slot * this.rowBits;
  }
}

const widthOf = (view: DataView, start: number, field: number): number =>
  view.getUint8(start + WIDTHS + field);

const baseOf = (view: DataView, start: number, field: number): number =>
  field === WRITER_TIMESTAMP
    ? view.getFloat64(start + TIME_BASE, true)
    : view.getFloat32(start + BASES + 4 * field, true);

function holds(view: DataView, start: number, field: number, value: number): boolean {
  const distance = value - baseOf(view, start, field);
  return distance >= 0 && distance < (POWERS[widthOf(view, start, field)] as number);
}

const readPart = (view: DataView, bit: number, width: number): number =>
  (view.getInt32(bit >>> 3, true) >>> (bit & 7)) & ((1 << width) - 1);

function readBits(view: DataView, bit: number, width: number): number {
  if (width <= PART_BITS) return readPart(view, bit, width);
  let value = 0;
  for (let done = 0; done < width; done += PART_BITS)
    value += readPart(view, bit + done, Math.min(width - done, PART_BITS)) * (POWERS[done] as number);
  return value;
}

function writeBits(view: DataView, bit: number, width: number, value: number): void {
  const shift = bit & 7;
  for (let done = 0, rest = value; done < width; done += PART_BITS, rest /= PART) {
    const at = (bit + done) >>> 3;
    const mask = ((1 << Math.min(width - done, PART_BITS)) - 1) << shift;
    view.setInt32(at, (view.getInt32(at, true) & ~mask) | ((rest << shift) & mask), true);
  }
}
