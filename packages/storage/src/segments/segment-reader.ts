/** What the broker reads of the shards' segments, and how it removes old ones. */
import type { ShardId } from '@seriatim/multiraft';
import type { Index, Term } from '@seriatim/raft';
import type { DamagedSegments, Unreadable } from './damaged-segments.ts';
import { type BelowFirst, endOffset, firstOffset, type RecordsFound } from './record-lookup.ts';
import type { SegmentIndex } from './segment-index.ts';
import type { ShardSegments } from './shard-segments.ts';

/** A segment, closed or growing, for retention. Offsets are -1 when there is no record in it. */
export interface SegmentExtent {
  readonly firstIndex: Index;
  readonly lastIndex: Index;
  readonly firstOffset: number;
  /** Offset after its last record. */
  readonly endOffset: number;
  readonly firstTimestamp: number;
  /** Highest time stamp in it, milliseconds since 1970; -1: none. */
  readonly lastTimestamp: number;
  readonly bytes: number;
  /** How much longer it would be without compression. */
  readonly savedBytes: number;
  /** Nothing is written to it any more. */
  readonly closed: boolean;
  /** It is closed, or the next entry can close it: see {@link SegmentReader.removeBefore}. */
  readonly isRemovable: boolean;
  /** See {@link SegmentIndex.endOfOlder}. */
  endOfOlder(timestamp: number): number;
  /** True if `endOfOlder` needs seek points that are only on disk. `offsetAtTime` loads them. */
  lacksSeekPoints(timestamp: number): boolean;
  /** Bounds for the part of its bytes from the record at `offset` on. It reads no seek points. */
  partFrom(offset: number): readonly [least: number, most: number];
}

/**
 * Reads committed entries by offset. Every record is verified against its checksum. If a record is
 * damaged here, it comes from another replica. A shard that is not on this node has no records. The
 * state machine gives the offsets in its descriptions (see `EntryDescription`).
 */
export interface SegmentReader {
  /** First offset kept, -1: none. */
  firstOffset(shard: ShardId): number;
  /** Offset after the last record, -1: none was ever kept. */
  endOffset(shard: ShardId): number;
  /**
   * Reads entries with records at or after `offset`, in order. Returns about `bytesMax` bytes of
   * data, but at least one entry if there is one. The first entry may begin below `offset`. Entries
   * without records are left out.
   */
  readByOffset(
    shard: ShardId,
    offset: number,
    bytesMax: number,
  ): Promise<RecordsFound | BelowFirst | Unreadable>;
  /**
   * Like `readByOffset`, but only for entries with records of one group. `group` is its
   * number in the shard's group table. With `skipsDamage`, it leaves out the entries that are
   * damaged on this replica, and asks no other one. It need not look at offsets from `end` on. The
   * work for one answer is bounded, so an answer may have only a `nextOffset` to go on from.
   */
  readGroup(
    shard: ShardId,
    group: number,
    offset: number,
    bytesMax: number,
    skipsDamage?: boolean,
    end?: number,
  ): Promise<RecordsFound | BelowFirst | Unreadable>;
  /**
   * Reads the entries from `index` on, with or without records: about `bytesMax` bytes, but at
   * least one entry. Finds none if that entry is not here yet.
   */
  readEntries(
    shard: ShardId,
    index: Index,
    bytesMax: number,
  ): Promise<RecordsFound | BelowFirst | Unreadable>;
  /**
   * First offset whose entry has a time stamp at or above `timestamp` (milliseconds since 1970);
   * -1: there is none.
   */
  offsetAtTime(shard: ShardId, timestamp: number): Promise<number | Unreadable>;
  /** From the oldest to the newest. */
  segments(shard: ShardId): readonly SegmentExtent[];
  /**
   * Removes closed segments that lie completely below `index`. Segments that the shard's image does
   * not cover are removed after the next image, which is then due. May be called again with the
   * same or a lower index. If the entry at `index` is still to be appended, it begins a new
   * segment. The newest segment stays, unless the disk is below its lower limit.
   */
  removeBefore(shard: ShardId, index: Index): void;
  /**
   * To be called when the state was restored from an image. Entries from `first` up to the offset
   * `endOffset` must then be here. Missing ones were not removed by retention: they count as damage
   * and are restored from a replica.
   */
  expect(shard: ShardId, first: Index, endOffset: number): void;
}

/**
 * Creates a reader for the segments that `find` returns. It reads through `damaged`, and `remove`
 * handles {@link SegmentReader.removeBefore}.
 */
export function segmentReader(
  find: (shard: ShardId) => ShardSegments | undefined,
  damaged: DamagedSegments,
  remove: (shard: ShardId, index: Index) => void,
  canEndNewest: (shard: ShardId) => boolean | undefined,
): SegmentReader {
  const none = { type: 'records', records: [], previousTerm: 0 as Term } as const;
  return {
    firstOffset: (shard) => firstOffset(find(shard)),
    endOffset: (shard) => endOffset(find(shard)),
    readByOffset: async (shard, offset, bytesMax) =>
      (await damaged.read(shard, { type: 'offset', offset, bytesMax })) ?? { ...none, nextOffset: 0 },
    readGroup: async (shard, group, offset, bytesMax, skipsDamage = false, end = Number.POSITIVE_INFINITY) =>
      (await damaged.read(shard, { type: 'group', group, offset, bytesMax, skipsDamage, end })) ?? {
        ...none,
        nextOffset: offset,
      },
    readEntries: async (shard, from, bytesMax) =>
      (await damaged.read(shard, { type: 'index', from, bytesMax, skipsTerm: true })) ?? {
        ...none,
        nextOffset: 0,
      },
    offsetAtTime: async (shard, timestamp) => {
      const found = await damaged.read(shard, { type: 'time', timestamp });
      if (found?.type === 'unreadable') return found;
      return found?.type === 'records' ? (found.records[0]?.description?.offset ?? -1) : -1;
    },
    segments: (shard) => extentsOf(find(shard), canEndNewest(shard) === true),
    removeBefore: remove,
    expect: (shard, first, endOffset) => {
      const missing = find(shard)?.expect(first, endOffset);
      if (missing) damaged.mark(shard, missing);
    },
  };
}

function extentsOf(shard: ShardSegments | undefined, canEndNewest: boolean): SegmentExtent[] {
  if (shard === undefined) return [];
  const { seekPoints } = shard.options.indexCache;
  return shard.segments.map((segment) => {
    const { index, closed } = segment;
    return {
      firstIndex: index.head.first,
      lastIndex: index.last,
      firstOffset: index.firstOffset,
      endOffset: index.endOffset,
      firstTimestamp: index.firstTimestamp,
      lastTimestamp: index.lastTimestamp,
      bytes: index.bytes,
      savedBytes: index.savedBytes,
      closed,
      isRemovable: closed || canEndNewest,
      endOfOlder: (timestamp) => index.endOfOlder(timestamp, seekPoints.cached(segment)),
      lacksSeekPoints: (timestamp) =>
        index.firstTimestamp < timestamp &&
        timestamp <= index.lastTimestamp &&
        (index.seekPoints ?? seekPoints.cached(segment)) === undefined,
      partFrom: (offset) => {
        const points = index.seekPoints ?? seekPoints.cached(segment);
        if (points === undefined) return [0, 1];
        const after = Math.min(points.positionAfterOffset(offset), index.bytes);
        return [1 - after / index.bytes, 1 - points.positionOfOffset(offset) / index.bytes];
      },
    };
  });
}
