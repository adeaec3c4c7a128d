import { invariant } from '../runtime/invariant.ts';
import { encodeGroupTable, readGroupTableHead, readKeys, readRows } from './group-table-image.ts';
import type { KeySnapshot } from './key-slab.ts';
import { KeyTable } from './key-table.ts';
import { Column, type ColumnType } from './shared-pages.ts';

/** Columns by name. */
export type Columns = Readonly<Record<string, ColumnType>>;

/** What a table is made of. */
export interface GroupTableOptions<C extends Columns> {
  /** Each number has one value per column, 0 after an insert. */
  readonly columns: C;
  /** As in {@link KeyTable}. */
  readonly seed?: number;
}

/**
 * Stores one row per message group. Each key gets a group number, and columns hold values by that
 * number. Numbers are dense and start at 0. All data is in typed arrays, so a million groups don't
 * burden the garbage collector, and an image is a plain copy.
 *
 * Deterministic: the same inserts and removals in the same order give the same numbers and the same
 * image on every node, also after a restore in between.
 *
 * Memory per group: key + 19 to 26 bytes + columns.
 */
export class GroupTable<C extends Columns> {
  readonly #columnTypes: C;
  readonly #columns = new Map<string, Column>();
  readonly #keys: KeyTable;
  /** A stack of free numbers: the next insert takes the one that was freed last. */
  readonly #free = new Column('u32');
  #freeCount = 0;
  #end = 0;

  constructor(options: GroupTableOptions<C>) {
    this.#columnTypes = options.columns;
    this.#keys = new KeyTable(options.seed);
    for (const [name, type] of Object.entries(options.columns)) {
      this.#columns.set(name, new Column(type));
    }
  }

  /** Groups in the table. */
  get size(): number {
    return this.#keys.size;
  }

  /** One above the highest number given so far, in use or free. */
  get end(): number {
    return this.#end;
  }

  /** Memory held, in bytes. */
  get memoryBytes(): number {
    let bytes = this.#keys.memoryBytes + this.#free.memoryBytes;
    for (const column of this.#columns.values()) bytes += column.memoryBytes;
    return bytes;
  }

  /** The number of the group whose key is `bytes[start, end)`, or -1. Does not allocate. */
  find(bytes: Uint8Array, start: number, end: number): number {
    return this.#keys.find(bytes, start, end);
  }

  /**
   * Returns the number of a group, and adds the group if it is new. A new group gets the number
   * that was freed last, or else the next unused one. Its columns are 0.
   */
  insert(bytes: Uint8Array, start: number, end: number): number {
    const found = this.#keys.find(bytes, start, end);
    if (found >= 0) return found;
    const number = this.#freeCount === 0 ? this.#end : this.#free.get(this.#freeCount - 1);
    this.#keys.add(number, bytes, start, end);
    if (number === this.#end) this.#extend(number + 1);
    else this.#free.set(--this.#freeCount, 0);
    return number;
  }

  /** Sizes an empty table for `groups` groups, so that it need not grow while it fills. */
  reserve(groups: number): void {
    this.#keys.reserve(groups);
  }

  /** Removes a group. A new group may get its number. */
  remove(number: number): void {
    this.#keys.remove(number);
    for (const column of this.#columns.values()) column.set(number, 0);
    this.#free.reserve(this.#freeCount + 1);
    this.#free.set(this.#freeCount++, number);
  }

  /** Whether a number is in use. */
  has(number: number): boolean {
    return this.#keys.has(number);
  }

  /** A copy of a group's key. */
  keyBytes(number: number): Uint8Array {
    return this.#keys.view(number).slice();
  }

  /** A group's key as text. */
  key(number: number): string {
    return decoder.decode(this.#keys.view(number));
  }

  /** A column's values by number, for reading and writing. */
  column(name: keyof C & string): Column {
    const column = this.#columns.get(name);
    invariant(column !== undefined, `no column ${name}`);
    return column;
  }

  /** A snapshot of the keys by number. Later changes don't affect it. */
  keys(): KeySnapshot {
    return this.#keys.snapshot();
  }

  /** Numbers in use, rising. */
  *numbers(): Iterable<number> {
    for (let number = 0; number < this.#end; number++) {
      if (this.#keys.has(number)) yield number;
    }
  }

  /**
   * An image of the whole table as it is now, in chunks of at most 64 KiB. The table may change
   * while the caller reads them. Equal tables give equal images, whatever the seed.
   */
  image(): Iterable<Uint8Array> {
    return encodeGroupTable({
      end: this.#end,
      size: this.#keys.size,
      freeCount: this.#freeCount,
      free: this.#free.copy(),
      keyBytes: this.#keys.keyBytes,
      keys: this.keys(),
      columns: [...this.#columns].map(([name, column]) => ({ name, column: column.copy() })),
    });
  }

  /**
   * Fills an empty table from an image, one chunk per step. It takes only the table's own chunks
   * from `chunks`, so other data may follow them. A column that the image lacks is 0. A column that
   * the table does not declare is refused.
   */
  *load(chunks: Iterator<Uint8Array>): Generator<void, void> {
    invariant(this.#end === 0, 'an image can be loaded only into an empty table');
    const { end, freeCount, keyBytes, columns } = readGroupTableHead(chunks);
    this.reserve(end - freeCount);
    const lengths = new Column('u16');
    yield* readRows(chunks, lengths, end);
    yield* readRows(chunks, this.#free, freeCount);
    this.#freeCount = freeCount;
    yield* readKeys(chunks, keyBytes, end, lengths, (number, bytes, from, to) => {
      this.#keys.add(number, bytes, from, to);
    });
    for (const { name, type } of columns) {
      invariant(
        this.#columnTypes[name] === type,
        `the table does not declare column ${name} of type ${type}, which the image has`,
      );
      yield* readRows(chunks, this.column(name), end);
    }
    this.#extend(end);
  }

  #extend(end: number): void {
    this.#end = end;
    for (const column of this.#columns.values()) column.reserve(end);
  }
}

/** A key may begin with U+FEFF, which a decoder leaves out by default. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
