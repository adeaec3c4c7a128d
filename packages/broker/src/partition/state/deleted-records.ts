import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import { type GroupKey, type GroupNumber, groupOfKey } from './group-key.ts';
import { RecentDeletions } from './recent-deletions.ts';

/** So many consecutive group numbers share a page. */
const PAGE_GROUPS = 1_024;
const NO_PAGE = new Float64Array(0);

/**
 * Says which stored records are deleted. It has 16 bytes for each deleted stay: the group's number,
 * and the offset after its last deleted record. This is independent of the group's row, so it holds
 * while the group sleeps.
 *
 * A new group can get the number of a deleted one. All its records then have higher offsets.
 */
export class DeletedRecords {
  /** So many records directly below the low watermark were deleted. Their reader loses nothing. */
  lastRemoved = 0;
  /** Empty after an image is restored, because the image can include later deletions. */
  readonly recent: RecentDeletions = new RecentDeletions();
  /** Pairs of number and offset, sorted by number. A page never changes, so copies share it. */
  #pages = new Map<number, Float64Array>();
  /** No pair has a lower offset. */
  #lowestEnd = Number.POSITIVE_INFINITY;

  get isEmpty(): boolean {
    return this.#pages.size === 0;
  }

  /** The key's records below this offset are deleted; 0: none is. */
  endOf(key: GroupKey): number {
    if (this.#pages.size === 0) return 0;
    const group = groupOfKey(key);
    const page = this.#pages.get(pageOf(group)) ?? NO_PAGE;
    const at = placeOf(page, group);
    return page[at] === group ? (page[at + 1] as number) : 0;
  }

  /** A deletion ends between two entries, so it covers all of a run or nothing of it. */
  covers({ key, offset }: { readonly key: GroupKey; readonly offset: number }): boolean {
    return offset < this.endOf(key);
  }

  /** Deletes the group's records below `end`. */
  add(group: GroupNumber, end: number): void {
    const old = this.#pages.get(pageOf(group)) ?? NO_PAGE;
    const at = placeOf(old, group);
    const after = old.subarray(old[at] === group ? at + 2 : at);
    const page = new Float64Array(at + 2 + after.length);
    page.set(old.subarray(0, at));
    page.set([group, end], at);
    page.set(after, at + 2);
    this.#pages.set(pageOf(group), page);
    this.#lowestEnd = Math.min(this.#lowestEnd, end);
  }

  /** Retention has removed further `records`. The last `deletedAtEnd` of them were deleted. */
  noteRemoved(records: number, deletedAtEnd: number): void {
    if (records <= 0) return;
    this.lastRemoved = deletedAtEnd < records ? deletedAtEnd : this.lastRemoved + records;
  }

  /** Forgets the deletions whose records retention has removed. */
  removeBefore(lowWatermark: number): void {
    if (lowWatermark < this.#lowestEnd) return;
    this.#lowestEnd = Number.POSITIVE_INFINITY;
    for (const [number, page] of this.#pages) {
      const lowest = lowestEndIn(page);
      const kept = lowest > lowWatermark ? page : page.filter((_, at) => endAt(page, at) > lowWatermark);
      if (kept.length === 0) this.#pages.delete(number);
      else this.#pages.set(number, kept);
      this.#lowestEnd = Math.min(this.#lowestEnd, kept === page ? lowest : lowestEndIn(kept));
    }
  }

  copy(): DeletedRecords {
    const copy = new DeletedRecords();
    copy.#pages = new Map(this.#pages);
    copy.#lowestEnd = this.#lowestEnd;
    copy.lastRemoved = this.lastRemoved;
    return copy;
  }

  /** v pages, each (v pairs, each (v group number, v offset)). Yields after each pair. */
  *write(writer: ByteWriter): Generator<void> {
    writer.varint(this.#pages.size);
    for (const page of this.#pages.values()) {
      writer.varint(page.length / 2);
      for (let at = 0; at < page.length; at += 2) {
        writer.varint(page[at] as number).varint(endAt(page, at));
        yield;
      }
    }
  }

  /** Reads what {@link write} wrote, and yields after each page. */
  static *read(reader: ByteReader): Generator<void, DeletedRecords> {
    const deleted = new DeletedRecords();
    for (let left = reader.varint(); left > 0; left--) {
      const numbers: number[] = [];
      for (let pairs = reader.varint(); pairs > 0; pairs--) numbers.push(reader.varint(), reader.varint());
      const page = Float64Array.from(numbers);
      deleted.#pages.set(pageOf(page[0] ?? 0), page);
      deleted.#lowestEnd = Math.min(deleted.#lowestEnd, lowestEndIn(page));
      yield;
    }
    return deleted;
  }
}

const pageOf = (group: number): number => Math.floor(group / PAGE_GROUPS);

/** The offset of the pair that has the place `at`. */
const endAt = (page: Float64Array, at: number): number => page[at | 1] as number;

function lowestEndIn(page: Float64Array): number {
  let lowest = Number.POSITIVE_INFINITY;
  for (let at = 0; at < page.length; at += 2) lowest = Math.min(lowest, endAt(page, at));
  return lowest;
}

/** The place of the first pair whose number is at least `group`. */
function placeOf(page: Float64Array, group: GroupNumber): number {
  let low = 0;
  for (let high = page.length / 2; low < high; ) {
    const middle = (low + high) >>> 1;
    if ((page[2 * middle] as number) < group) low = middle + 1;
    else high = middle;
  }
  return 2 * low;
}
