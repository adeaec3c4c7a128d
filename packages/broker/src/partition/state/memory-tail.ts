import type { Entry } from '@seriatim/raft';
import { plainLength } from './compressed-append.ts';
import type { GroupNumber } from './group-key.ts';

/** Entries with records, and how far the search went. */
export interface EntriesFound {
  readonly entries: readonly Entry[];
  /** Everything that was asked for below this offset is in `entries`. */
  readonly nextOffset: number;
}

/** An applied entry with records, as the tail keeps it. */
export interface TailEntry {
  readonly entry: Entry;
  readonly baseOffset: number;
  readonly records: number;
  readonly timestamp: number;
  /** Group numbers with records in it, each once. */
  readonly groups: readonly GroupNumber[];
}

/** The array is shortened only after more items than this were dropped. */
const SHORTEN_MIN = 64;

/**
 * The newest applied entries with records, up to a number of plain bytes. Their offsets have no
 * gaps. Raft's cache shares the bytes.
 */
export class MemoryTail {
  #items: (TailEntry | undefined)[] = [];
  /**
   * Place of the oldest item. The items before it were dropped. When they are half of the array, it
   * is shortened.
   */
  #first = 0;
  #bytes = 0;
  readonly #bytesMax: number;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** First offset held; Infinity when empty. */
  get firstOffset(): number {
    return this.#items[this.#first]?.baseOffset ?? Number.POSITIVE_INFINITY;
  }

  push(item: TailEntry): void {
    this.#items.push(item);
    this.#bytes += plainLength(item.entry.data);
    while (this.#bytes > this.#bytesMax && this.#first < this.#items.length - 1) this.#drop();
  }

  /** Drops the entries up to a log index. */
  release(index: number): void {
    while ((this.#items[this.#first]?.entry.index ?? Number.POSITIVE_INFINITY) <= index) this.#drop();
  }

  clear(): void {
    this.#items = [];
    this.#first = 0;
    this.#bytes = 0;
  }

  /**
   * Finds the item of a log index. It searches from the newest, because callers ask right after an
   * entry was applied.
   */
  byIndex(index: number): TailEntry | undefined {
    for (let at = this.#items.length - 1; at >= this.#first; at--) {
      const item = this.#items[at] as TailEntry;
      if (item.entry.index === index) return item;
      if (item.entry.index < index) return undefined;
    }
    return undefined;
  }

  /** Like RecordSource.read, but synchronous. Returns null if `offset` is older than the tail. */
  read(offset: number, bytesMax: number, group: GroupNumber | null): EntriesFound | null {
    if (offset < this.firstOffset) return null;
    const entries: Entry[] = [];
    let nextOffset = offset;
    let bytes = 0;
    for (let at = this.#search(offset); at < this.#items.length && (bytes === 0 || bytes < bytesMax); at++) {
      const { entry, baseOffset, records, groups } = this.#items[at] as TailEntry;
      nextOffset = baseOffset + records;
      if (group !== null && !groups.includes(group)) continue;
      entries.push(entry);
      bytes += plainLength(entry.data);
    }
    return { entries, nextOffset };
  }

  #drop(): void {
    this.#bytes -= plainLength((this.#items[this.#first] as TailEntry).entry.data);
    // The array is shortened later, but must not keep the entry until then.
    this.#items[this.#first++] = undefined;
    if (this.#first <= SHORTEN_MIN || this.#first * 2 <= this.#items.length) return;
    this.#items = this.#items.slice(this.#first);
    this.#first = 0;
  }

  /** Place of the last item whose base offset is at most `offset`. */
  #search(offset: number): number {
    let low = this.#first;
    let high = this.#items.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if ((this.#items[middle] as TailEntry).baseOffset <= offset) low = middle;
      else high = middle;
    }
    return low;
  }
}
