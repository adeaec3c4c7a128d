/**
 * Key bytes of a {@link GroupTable}, in pages of 64 KiB. A record is: number (4 bytes), length (2),
 * key. Removed records leave holes. When holes make up a quarter of the pages, the records of the
 * emptiest page move to other pages. So one removal copies at most one page, which takes well under
 * a millisecond.
 */
import type { ByteReader } from '@seriatim/bytes';
import { bug } from '../runtime/invariant.ts';
import { Column, SharedPages } from './shared-pages.ts';

const PAGE_BITS = 16;
const PAGE_BYTES = 1 << PAGE_BITS;
const PAGE_MASK = PAGE_BYTES - 1;
const RECORD_HEADER_BYTES = 6;
/** Empty pages that keep their memory for the next records. */
const EMPTY_PAGES_MAX = 2;
/** Up to this length, a loop copies faster than the runtime. */
const LOOP_BYTES_MAX = 64;

/** How full a page is, in bytes. `live` leaves out removed records. */
interface Usage {
  used: number;
  live: number;
}

/** Longest key that a slab takes, in bytes. */
export const KEY_BYTES_MAX = 4_096;

/** The methods that read a slab. */
export type KeySnapshot = Pick<KeySlab, 'has' | 'length' | 'view' | 'copyTo'>;

/** Keys by number. The caller chooses the numbers, dense from 0. */
export class KeySlab {
  /** Position of a number's record + 1; 0: it has none. */
  #at = new Column('u32');
  #end = 0;
  #bytes = new SharedPages((page: Uint8Array) => page.slice());
  readonly #usage: Usage[] = [];
  readonly #emptyPages: number[] = [];
  /** Further empty pages, which have given their memory back. */
  readonly #releasedPages: number[] = [];
  #current = -1;
  #live = 0;
  #keyBytes = 0;

  /** Bytes of all keys, without headers and holes. */
  get keyBytes(): number {
    return this.#keyBytes;
  }

  /** Memory held. */
  get memoryBytes(): number {
    return (this.#usage.length - this.#releasedPages.length) * PAGE_BYTES + this.#at.memoryBytes;
  }

  /** Whether `number` has a key. */
  has(number: number): boolean {
    return number >= 0 && number < this.#end && this.#at.get(number) !== 0;
  }

  /** A snapshot of the keys, to be read only. Later changes don't affect it. */
  snapshot(): KeySnapshot {
    const copy = new KeySlab();
    copy.#at = this.#at.copy();
    copy.#end = this.#end;
    copy.#bytes = this.#bytes.copy();
    return copy;
  }

  /** Writes a number's key to `target` from `at` on; returns where it ends. */
  copyTo(number: number, target: Uint8Array, at: number): number {
    const record = this.#at.get(number) - 1;
    const page = this.#bytes.pages[record >>> PAGE_BITS] as Uint8Array;
    const from = (record & PAGE_MASK) + RECORD_HEADER_BYTES;
    const end = at + ((page[from - 2] as number) | ((page[from - 1] as number) << 8));
    for (let to = at; to < end; to++) target[to] = page[from + to - at] as number;
    return end;
  }

  /** Stores the key of a number that has none. */
  add(number: number, bytes: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (length <= 0 || length > KEY_BYTES_MAX) bug(`a key has 1 to ${KEY_BYTES_MAX} bytes, not ${length}`);
    this.#at.reserve(number + 1);
    this.#end = Math.max(this.#end, number + 1);
    if (this.#at.get(number) !== 0) bug(`number ${number} has a key already`);
    const at = this.#place(RECORD_HEADER_BYTES + length);
    const target = this.#bytes.change(at >>> PAGE_BITS);
    const position = at & PAGE_MASK;
    target[position] = number & 0xff;
    target[position + 1] = (number >>> 8) & 0xff;
    target[position + 2] = (number >>> 16) & 0xff;
    target[position + 3] = number >>> 24;
    target[position + 4] = length & 0xff;
    target[position + 5] = length >>> 8;
    const to = position + RECORD_HEADER_BYTES;
    if (length > LOOP_BYTES_MAX)
      target.set(new Uint8Array(bytes.buffer, bytes.byteOffset + start, length), to);
    else for (let n = 0; n < length; n++) target[to + n] = bytes[start + n] as number;
    this.#at.set(number, at + 1);
    this.#keyBytes += length;
  }

  /** Forgets the key of a number. */
  remove(number: number): void {
    if (!this.has(number)) bug(`number ${number} has no key`);
    const length = this.length(number);
    const pageNumber = (this.#at.get(number) - 1) >>> PAGE_BITS;
    const page = this.#usageOf(pageNumber);
    this.#at.set(number, 0);
    this.#keyBytes -= length;
    page.live -= RECORD_HEADER_BYTES + length;
    this.#live -= RECORD_HEADER_BYTES + length;
    if (page.live === 0) this.#recycle(pageNumber);
    const busyBytes =
      (this.#usage.length - this.#emptyPages.length - this.#releasedPages.length) * PAGE_BYTES;
    if (busyBytes - this.#live > busyBytes / 4 + 2 * PAGE_BYTES) this.#emptyWorstPage();
  }

  /** Length of a number's key in bytes. */
  length(number: number): number {
    const at = this.#at.get(number) - 1;
    const bytes = this.#bytes.pages[at >>> PAGE_BITS] as Uint8Array;
    const position = at & PAGE_MASK;
    return (bytes[position + 4] as number) | ((bytes[position + 5] as number) << 8);
  }

  /** Whether a number's key is `bytes[start, end)`. */
  equals(number: number, bytes: Uint8Array, start: number, end: number): boolean {
    const at = this.#at.get(number) - 1;
    const page = this.#bytes.pages[at >>> PAGE_BITS] as Uint8Array;
    let position = at & PAGE_MASK;
    const length = end - start;
    if (((page[position + 4] as number) | ((page[position + 5] as number) << 8)) !== length) return false;
    position += RECORD_HEADER_BYTES;
    for (let i = start; i < end; i++, position++) {
      if (page[position] !== bytes[i]) return false;
    }
    return true;
  }

  /** A view of a number's key, valid until the next change of the slab. */
  view(number: number): Uint8Array {
    if (!this.has(number)) bug(`number ${number} has no key`);
    const at = this.#at.get(number) - 1;
    const position = (at & PAGE_MASK) + RECORD_HEADER_BYTES;
    const page = this.#bytes.pages[at >>> PAGE_BITS] as Uint8Array;
    return page.subarray(position, position + this.length(number));
  }

  /** Like {@link view}, but points `reader` at the key, which allocates nothing. */
  open(number: number, reader: ByteReader): void {
    const at = this.#at.get(number) - 1;
    const position = (at & PAGE_MASK) + RECORD_HEADER_BYTES;
    reader.open(this.#bytes.pages[at >>> PAGE_BITS] as Uint8Array, position, position + this.length(number));
  }

  #usageOf(pageNumber: number): Usage {
    const usage = this.#usage[pageNumber];
    if (usage === undefined) bug(`no page ${pageNumber}`);
    return usage;
  }

  /** Position for a record of `bytes`. */
  #place(bytes: number): number {
    let page = this.#usage[this.#current];
    if (page === undefined || page.used + bytes > PAGE_BYTES) {
      this.#current = this.#takePage();
      page = this.#usageOf(this.#current);
    }
    const position = page.used;
    page.used += bytes;
    page.live += bytes;
    this.#live += bytes;
    return this.#current * PAGE_BYTES + position;
  }

  #takePage(): number {
    const empty = this.#emptyPages.pop();
    if (empty !== undefined) return empty;
    const released = this.#releasedPages.pop();
    if (released !== undefined) {
      this.#bytes.replace(released, new Uint8Array(PAGE_BYTES));
      return released;
    }
    this.#bytes.push(new Uint8Array(PAGE_BYTES));
    this.#usage.push({ used: 0, live: 0 });
    return this.#usage.length - 1;
  }

  #recycle(pageNumber: number): void {
    this.#usageOf(pageNumber).used = 0;
    if (pageNumber === this.#current) return;
    if (this.#emptyPages.length < EMPTY_PAGES_MAX) {
      this.#emptyPages.push(pageNumber);
      return;
    }
    this.#bytes.replace(pageNumber, new Uint8Array(0));
    this.#releasedPages.push(pageNumber);
  }

  #emptyWorstPage(): void {
    let worst = -1;
    for (let i = 0; i < this.#usage.length; i++) {
      const page = this.#usageOf(i);
      if (i === this.#current || page.used === 0) continue;
      if (worst < 0 || page.live < this.#usageOf(worst).live) worst = i;
    }
    if (worst < 0) return;
    const { used } = this.#usageOf(worst);
    const bytes = this.#bytes.pages[worst] as Uint8Array;
    const base = worst * PAGE_BYTES;
    for (let position = 0; position < used; ) {
      const number =
        ((bytes[position] as number) |
          ((bytes[position + 1] as number) << 8) |
          ((bytes[position + 2] as number) << 16) |
          ((bytes[position + 3] as number) << 24)) >>>
        0;
      const length = (bytes[position + 4] as number) | ((bytes[position + 5] as number) << 8);
      const end = position + RECORD_HEADER_BYTES + length;
      if (this.#at.get(number) === base + position + 1)
        this.#move(number, worst, bytes.subarray(position, end));
      position = end;
    }
    this.#recycle(worst);
  }

  #move(number: number, from: number, record: Uint8Array): void {
    const at = this.#place(record.length);
    this.#bytes.change(at >>> PAGE_BITS).set(record, at & PAGE_MASK);
    this.#at.set(number, at + 1);
    this.#usageOf(from).live -= record.length;
    this.#live -= record.length;
  }
}
