/**
 * Tables in pages, so that an image can be read while the table changes. A copy shares all pages
 * and takes microseconds. After that, each side copies a page before it first changes it. So while
 * an image is read, only the pages that change take extra memory.
 */

/** Pages of any kind; `copyPage` says how one is copied. */
export class SharedPages<P> {
  /** To be read only. {@link change} returns a page for writing. */
  pages: P[] = [];
  /** Pages that no copy shares, by place. */
  #own: (P | undefined)[] = [];
  readonly #copyPage: (page: P) => P;

  constructor(copyPage: (page: P) => P) {
    this.#copyPage = copyPage;
  }

  /** Adds a page that nobody else has. */
  push(page: P): void {
    this.pages.push(page);
    this.#own.push(page);
  }

  /** Puts a page that nobody else has in the place of another. */
  replace(place: number, page: P): void {
    this.pages[place] = page;
    this.#own[place] = page;
  }

  /** Puts a page there that others have too, such as one empty page for all tables. */
  share(place: number, page: P): void {
    this.pages[place] = page;
    this.#own[place] = undefined;
  }

  /** A page that may be changed until the next {@link copy}. */
  change(place: number): P {
    return this.#own[place] ?? this.#take(place);
  }

  /** The pages as they are now, whatever happens to either side later. */
  copy(): SharedPages<P> {
    const copy = new SharedPages(this.#copyPage);
    copy.pages = this.pages.slice();
    copy.#own = this.pages.map(() => undefined);
    this.#own = this.pages.map(() => undefined);
    return copy;
  }

  #take(place: number): P {
    const page = this.#copyPage(this.pages[place] as P);
    this.replace(place, page);
    return page;
  }
}

/**
 * Types of a column: unsigned and signed integers by bits, and 64-bit floats (whole numbers up to
 * 2^53).
 */
export type ColumnType = 'u8' | 'u16' | 'u32' | 'i32' | 'f64';

type ColumnPage =
  | Uint8Array<ArrayBuffer>
  | Uint16Array<ArrayBuffer>
  | Uint32Array<ArrayBuffer>
  | Int32Array<ArrayBuffer>
  | Float64Array<ArrayBuffer>;

/**
 * Number of rows in a page, as a power of 2. With pages this large, random look-ups cost little
 * more than in one array.
 */
const ROW_BITS = 13;
const PAGE_ROWS = 1 << ROW_BITS;
const ROW_MASK = PAGE_ROWS - 1;
/** Rows in the first page at the beginning. It doubles until it has the full size. */
const ROWS_MIN = 256;

/** The page of zeros that all columns of a type share. */
const ZEROS: Partial<Record<ColumnType, ColumnPage>> = {};

/** One number for each row; 0 where none was set. It frees pages that have only zeros. */
export class Column {
  readonly type: ColumnType;
  #pages = new SharedPages<ColumnPage>((page) => page.slice());
  readonly #zeros: ColumnPage;
  /** For each page, how many of its values are not 0. */
  #used: number[] = [];
  /** The page that ran empty last. It stays, because its rows may be the next to be used. */
  #spare = 0;

  constructor(type: ColumnType) {
    this.type = type;
    ZEROS[type] ??= newPage(type, PAGE_ROWS);
    this.#zeros = ZEROS[type];
  }

  /** Memory held, in bytes. */
  get memoryBytes(): number {
    return this.#pages.pages.reduce((sum, page) => sum + (page === this.#zeros ? 0 : page.byteLength), 0);
  }

  /** Allocates space for rows below `end`. */
  reserve(end: number): void {
    const first = this.#pages.pages[0];
    const rows = first?.length ?? 0;
    if (rows < Math.min(end, PAGE_ROWS)) {
      let more = Math.max(rows, ROWS_MIN);
      while (more < Math.min(end, PAGE_ROWS)) more *= 2;
      const grown = newPage(this.type, more);
      if (first !== undefined) grown.set(first);
      this.#pages = new SharedPages<ColumnPage>((page) => page.slice());
      this.#pages.push(grown);
      this.#used[0] ??= 0;
    }
    while (this.#pages.pages.length * PAGE_ROWS < end) {
      this.#pages.share(this.#used.length, this.#zeros);
      this.#used.push(0);
    }
  }

  /** Value of a row. {@link reserve} must have allocated space for it. */
  get(row: number): number {
    return (this.#pages.pages[row >>> ROW_BITS] as ColumnPage)[row & ROW_MASK] as number;
  }

  set(row: number, value: number): void {
    const before = this.get(row);
    if (before === value) return;
    const place = row >>> ROW_BITS;
    this.#pages.change(place)[row & ROW_MASK] = value;
    if (before === 0) this.#setUsed(place, (this.#used[place] as number) + 1);
    else if (value === 0) this.#setUsed(place, (this.#used[place] as number) - 1);
  }

  /** The column as it is now, whatever happens to either side later. */
  copy(): Column {
    const copy = new Column(this.type);
    copy.#used = this.#used.slice();
    copy.#pages = this.#pages.copy();
    return copy;
  }

  /** Bytes of the first `count` rows as they lie in memory, page by page. */
  *bytes(count: number): Generator<Uint8Array> {
    const end = count * (this.#pageBytes / PAGE_ROWS);
    for (let place = 0, from = 0; from < end; place++, from += this.#pageBytes) {
      const { buffer } = this.#pages.pages[place] as ColumnPage;
      yield new Uint8Array(buffer, 0, Math.min(this.#pageBytes, end - from));
    }
  }

  /**
   * Loads bytes that {@link bytes} returned, in pieces of any size. `position` is the position of
   * the first byte.
   */
  load(position: number, bytes: Uint8Array): void {
    this.reserve(Math.ceil((position + bytes.length) / COLUMN_BYTES[this.type]));
    for (let at = 0; at < bytes.length; ) {
      const place = Math.floor((position + at) / this.#pageBytes);
      const page = this.#pages.change(place);
      const from = (position + at) % this.#pageBytes;
      const part = bytes.subarray(at, at + this.#pageBytes - from);
      new Uint8Array(page.buffer).set(part, from);
      let used = 0;
      for (let row = 0; row < page.length; row++) if (page[row] !== 0) used++;
      this.#setUsed(place, used);
      at += part.length;
    }
  }

  #setUsed(place: number, used: number): void {
    this.#used[place] = used;
    if (used > 0 || place === 0 || place === this.#spare) return;
    if (this.#spare > 0 && this.#used[this.#spare] === 0) this.#pages.share(this.#spare, this.#zeros);
    this.#spare = place;
  }

  get #pageBytes(): number {
    return PAGE_ROWS * COLUMN_BYTES[this.type];
  }
}

/** Bytes of a value. */
export const COLUMN_BYTES: Readonly<Record<ColumnType, number>> = { u8: 1, u16: 2, u32: 4, i32: 4, f64: 8 };

function newPage(type: ColumnType, rows: number): ColumnPage {
  switch (type) {
    case 'u8':
      return new Uint8Array(rows);
    case 'u16':
      return new Uint16Array(rows);
    case 'u32':
      return new Uint32Array(rows);
    case 'i32':
      return new Int32Array(rows);
    case 'f64':
      return new Float64Array(rows);
  }
}

const KEY_BITS = 8;

/** Values that only few rows of a table have, by row number. `K` is the type of that number. */
export class PagedMap<V, K extends number = number> {
  #pages: SharedPages<Map<K, V> | null>;
  readonly #copyValue: (value: V) => V;
  #size = 0;

  /** `copyValue` is needed only for values that are changed in place, see {@link change}. */
  constructor(copyValue: (value: V) => V = (value) => value) {
    this.#copyValue = copyValue;
    this.#pages = new SharedPages<Map<K, V> | null>((page) => {
      const copy = new Map<K, V>();
      for (const [key, value] of page ?? []) copy.set(key, copyValue(value));
      return copy;
    });
  }

  get size(): number {
    return this.#size;
  }

  get(key: K): V | undefined {
    return this.#pages.pages[key >>> KEY_BITS]?.get(key);
  }

  /** A value that may be changed until the next {@link copy}. */
  change(key: K): V | undefined {
    return this.get(key) === undefined ? undefined : this.#pages.change(key >>> KEY_BITS)?.get(key);
  }

  set(key: K, value: V): void {
    const place = key >>> KEY_BITS;
    while (this.#pages.pages.length <= place) this.#pages.push(null);
    if (this.get(key) === undefined) this.#size++;
    this.#pages.change(place)?.set(key, value);
  }

  delete(key: K): void {
    if (this.get(key) === undefined) return;
    this.#size--;
    const place = key >>> KEY_BITS;
    if (this.#pages.pages[place]?.size === 1) this.#pages.share(place, null);
    else this.#pages.change(place)?.delete(key);
  }

  /** True if a value passes the test. */
  some(test: (value: V) => boolean): boolean {
    for (const page of this.#pages.pages)
      for (const value of page?.values() ?? []) if (test(value)) return true;
    return false;
  }

  /** By rising key. */
  *entries(): Generator<readonly [key: K, value: V]> {
    for (const page of this.#pages.pages) {
      if (page === null) continue;
      // A typed array sorts without a callback.
      for (const key of new Uint32Array(page.keys()).sort()) yield [key as K, page.get(key as K) as V];
    }
  }

  /** The map as it is now, whatever happens to either side later. */
  copy(): PagedMap<V, K> {
    const copy = new PagedMap<V, K>(this.#copyValue);
    copy.#pages = this.#pages.copy();
    copy.#size = this.#size;
    return copy;
  }
}
