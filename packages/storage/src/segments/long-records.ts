import { LoadingCache } from '../runtime/loading-cache.ts';
import type { Segment } from './segment.ts';
import { plainBytesOf, type SegmentRecord } from './segment-format.ts';

/** The memory of one group number in a record's description. */
const GROUP_BYTES = 8;

/**
 * Keeps each segment's last record that was longer than its reader wanted. The reader comes back
 * for the rest, and would make the node read and verify the whole record for each part.
 */
export class LongRecords {
  readonly #cache: LoadingCache<Segment, { readonly record: SegmentRecord; readonly byteLength: number }>;

  constructor(bytesMax: number) {
    this.#cache = new LoadingCache(bytesMax);
  }

  /** Call it with the first record that a read of `bytesMax` has found in the file. */
  note(segment: Segment, record: SegmentRecord, bytesMax: number): void {
    if (plainBytesOf(record) <= bytesMax) return;
    const groups = record.description?.groups.length ?? 0;
    const byteLength = record.entry.data.buffer.byteLength + groups * GROUP_BYTES;
    this.#cache.set(segment, { record, byteLength });
  }

  /** The kept record that begins before `offset`, and includes it. */
  continuedAt(segment: Segment, offset: number): SegmentRecord | null {
    const record = this.#cache.cached(segment)?.record;
    if (!record?.description) return null;
    const passed = offset - record.description.offset;
    return passed > 0 && passed < record.description.count ? record : null;
  }

  forget(segment: Segment): void {
    this.#cache.delete(segment);
  }
}
