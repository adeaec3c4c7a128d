import { LoadingCache } from '../runtime/loading-cache.ts';
import type { GroupOutline } from './group-outline.ts';
import { LongRecords } from './long-records.ts';
import type { SeekPoints } from './seek-points.ts';
import type { Segment } from './segment.ts';

const INDEX_CACHE_BYTES_MAX = 16 * 1024 * 1024;
const LONG_RECORDS_BYTES_MAX = 8 * 1024 * 1024;

/**
 * What a node keeps of the index files of all its shards. Each kind has half of the bytes, so that
 * the large seek points don't evict the outlines, which cost more to load.
 */
export class IndexCache {
  readonly seekPoints: LoadingCache<Segment, SeekPoints>;
  readonly outlines: LoadingCache<Segment, GroupOutline>;
  /** These have their own limit, and don't count in {@link bytes}. */
  readonly longRecords: LongRecords = new LongRecords(LONG_RECORDS_BYTES_MAX);

  constructor(bytesMax: number = INDEX_CACHE_BYTES_MAX) {
    this.seekPoints = new LoadingCache(bytesMax / 2);
    this.outlines = new LoadingCache(bytesMax / 2);
  }

  get bytes(): number {
    return this.seekPoints.bytes + this.outlines.bytes;
  }

  forget(segment: Segment): void {
    this.seekPoints.delete(segment);
    this.outlines.delete(segment);
    this.longRecords.forget(segment);
  }
}
