import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import { SharedPages } from '@seriatim/storage';
import { BLOCK_PADDING_BYTES, blockBytes, layoutOf, WriterBlock } from './writer-block.ts';
import { GROUP_WRITERS_MAX, WRITER_INDEX, WRITER_STRIDE } from './writer-rows.ts';

const PAGE_SHIFT = 5;
const PAGE_GROUPS = 1 << PAGE_SHIFT;
/** A page begins with a u32 for each group and one for its end: the bytes of the blocks before. */
const BLOCKS = 4 * (PAGE_GROUPS + 1);
const NO_PAGE: DataView = new DataView(new ArrayBuffer(BLOCKS));
/** A new page has this part of its size free. */
const SPARE_PART = 1 / 64;
/** A field that an update outgrows gets this many bits more, so that few updates pack a block. */
const SPARE_BITS = 4;

/** The methods that read a block. */
export type FurtherWriters = Pick<WriterBlock, 'column' | 'count' | 'displaced' | 'find' | 'read'>;

/**
 * The writers of groups beyond the inline one, by the group's row. Neighbouring groups have their
 * blocks in one page, without gaps. A page grows and shrinks with them.
 */
export class WriterTable {
  /** Groups that have further writers. */
  size = 0;
  memoryBytes = 0;
  #pages = new SharedPages((page: DataView): DataView => new DataView(page.buffer.slice(0)));
  readonly #block = new WriterBlock();
  readonly #writer = new Float64Array(WRITER_STRIDE);

  /** Null: the group has none. The result is valid until the next call of the table. */
  of(row: number): FurtherWriters | null {
    return this.#open(row);
  }

  /** Replaces the writer in a slot. The slot after the last one adds a writer. */
  set(row: number, slot: number, writer: Float64Array): void {
    const block = this.#open(row);
    if (block === null) {
      this.#pack(row, [...writer], []).setDisplaced(0, 0);
      return;
    }
    const isNew = slot === block.count;
    if (block.fits(writer)) {
      if (isNew) this.#resize(row, blockBytes(slot + 1, block.rowBits));
      this.#change(row).write(slot, writer);
      return;
    }
    const writers = this.#unpack(block);
    for (let field = 0; field < WRITER_STRIDE; field++)
      writers[slot * WRITER_STRIDE + field] = writer[field] as number;
    this.#pack(row, writers, block.widthsFor(writer, isNew ? 0 : SPARE_BITS));
  }

  /** The group must have further writers. */
  noteDisplaced(row: number, producer: number, mayBeNamed: boolean): void {
    const block = this.#change(row);
    const named = Math.max(block.displaced(true), mayBeNamed ? producer : 0);
    block.setDisplaced(Math.max(block.displaced(false), producer), named);
  }

  /** Makes all writers count as idle for longer than any that writes from now on. */
  forgetIndexes(row: number): void {
    const block = this.#open(row);
    if (block === null) return;
    const writers = this.#unpack(block);
    for (let at = WRITER_INDEX; at < writers.length; at += WRITER_STRIDE) writers[at] = 0;
    this.#pack(row, writers, []);
  }

  delete(row: number): void {
    if (this.#open(row) !== null) this.#resize(row, 0);
  }

  /** The rows of the groups that have further writers, rising. */
  *rows(): Generator<number> {
    for (const [place, page] of this.#pages.pages.entries()) {
      if (page === NO_PAGE) continue;
      for (let row = place * PAGE_GROUPS; row < (place + 1) * PAGE_GROUPS; row++)
        if (this.#open(row) !== null) yield row;
    }
  }

  /** Both sides share pages until one changes them. */
  copy(): WriterTable {
    const copy = Object.assign(new WriterTable(), this);
    copy.#pages = this.#pages.copy();
    return copy;
  }

  /**
   * Writes v highest displaced producer, v writers, and their fields as varints.
   * {@link GROUP_WRITERS_MAX} can be added to the number of writers. Then v highest
   * displaced named producer follows that number. Otherwise the two producers are the same.
   */
  write(row: number, writer: ByteWriter): void {
    const block = this.#open(row);
    if (block === null) {
      writer.varint(0).varint(0);
      return;
    }
    const { count } = block;
    writer.varint(block.displaced(false));
    if (count < GROUP_WRITERS_MAX && block.displaced(true) === block.displaced(false)) writer.varint(count);
    else writer.varint(GROUP_WRITERS_MAX + count).varint(block.displaced(true));
    for (let slot = 0; slot < count; slot++) {
      block.read(slot, this.#writer);
      for (let field = 0; field < WRITER_STRIDE; field++) writer.varint(this.#writer[field] as number);
    }
  }

  /** Reads what {@link write} wrote, for a group without further writers. */
  read(row: number, reader: ByteReader): void {
    const displaced = reader.varint();
    const number = reader.varint();
    if (number === 0) return;
    const hasNamed = number > GROUP_WRITERS_MAX;
    const named = hasNamed ? reader.varint() : displaced;
    const count = hasNamed ? number - GROUP_WRITERS_MAX : number;
    const writers: number[] = [];
    while (writers.length < count * WRITER_STRIDE) writers.push(reader.varint());
    this.#pack(row, writers, []).setDisplaced(displaced, named);
  }

  #open(row: number): WriterBlock | null {
    if (this.size === 0) return null;
    const page = this.#pages.pages[row >> PAGE_SHIFT] ?? NO_PAGE;
    const at = row & (PAGE_GROUPS - 1);
    this.#block.view = page;
    this.#block.start = startOf(page, at);
    return startOf(page, at + 1) === this.#block.start ? null : this.#block;
  }

  /** Opens an existing block for writing. */
  #change(row: number): WriterBlock {
    const block = this.#block;
    block.view = this.#pages.change(row >> PAGE_SHIFT);
    block.start = startOf(block.view, row & (PAGE_GROUPS - 1));
    return block;
  }

  #unpack(block: WriterBlock): number[] {
    const writers: number[] = [];
    for (let slot = 0; slot < block.count; slot++) {
      block.read(slot, this.#writer);
      for (let field = 0; field < WRITER_STRIDE; field++) writers.push(this.#writer[field] as number);
    }
    return writers;
  }

  #pack(row: number, writers: readonly number[], widthsMin: readonly number[]): WriterBlock {
    const layout = layoutOf(writers, widthsMin);
    this.#resize(row, blockBytes(writers.length / WRITER_STRIDE, layout.rowBits));
    const block = this.#change(row);
    block.fill(layout, writers);
    return block;
  }

  /** Moves the later blocks of the page. The group's block keeps its first bytes. */
  #resize(row: number, bytes: number): void {
    const place = row >> PAGE_SHIFT;
    const at = row & (PAGE_GROUPS - 1);
    while (this.#pages.pages.length <= place) this.#pages.share(this.#pages.pages.length, NO_PAGE);
    const old = this.#pages.pages[place] as DataView;
    const [start, end, used] = [startOf(old, at), startOf(old, at + 1), startOf(old, PAGE_GROUPS)];
    const growth = start + bytes - end;
    const needed = used + growth + BLOCK_PADDING_BYTES;
    this.size += Number(bytes > 0) - Number(end > start);
    if (needed > old.byteLength) this.#allocate(place, needed);
    const page = this.#pages.change(place);
    if (end < used) new Uint8Array(page.buffer).copyWithin(end + growth, end, used);
    for (let later = at + 1; later <= PAGE_GROUPS; later++)
      page.setUint32(4 * later, page.getUint32(4 * later, true) + growth, true);
    if (used + growth === BLOCKS) {
      this.memoryBytes -= page.byteLength;
      this.#pages.share(place, NO_PAGE);
    } else if (2 * needed < page.byteLength) this.#allocate(place, needed);
  }

  #allocate(place: number, needed: number): void {
    const old = this.#pages.pages[place] as DataView;
    const bytes = new Uint8Array(Math.ceil(needed * (1 + SPARE_PART)));
    bytes.set(new Uint8Array(old.buffer, 0, startOf(old, PAGE_GROUPS)));
    this.memoryBytes += bytes.length - (old === NO_PAGE ? 0 : old.byteLength);
    this.#pages.replace(place, new DataView(bytes.buffer));
  }
}

const startOf = (page: DataView, at: number): number => BLOCKS + page.getUint32(4 * at, true);
