/**
 * How a partition reads and removes the node's segments. The `storage` package does the work. Tests
 * keep entries in memory instead.
 */

import type { Entry } from '@seriatim/raft';
import type { GroupNumber } from '../state/group-key.ts';
import type { EntriesFound } from '../state/memory-tail.ts';

/** A closed or open segment. */
export interface SegmentView {
  readonly lastIndex: number;
  /** Offset of its first record. -1 or missing: it begins where the segment before it ends. */
  readonly firstOffset?: number;
  /** First offset after the segment. */
  readonly nextOffset: number;
  /** Highest time stamp in it, milliseconds since 1970. */
  readonly lastTimestamp: number;
  readonly bytes: number;
  /** How much longer it would be without compression. Default: 0. */
  readonly savedBytes?: number;
  /** Nothing is written to it any more; only such a segment can be removed. */
  readonly closed: boolean;
  /**
   * Returns an offset below which every record of the segment is older than `timestamp`; -1: there
   * is none. A few older records may follow, or many if the segment lacks its seek points.
   */
  endOfOlder(timestamp: number): number;
  /** True if `endOfOlder` needs seek points that are only on disk. `offsetAtTime` loads them. */
  lacksSeekPoints?(timestamp: number): boolean;
  /** Bounds for the part of its bytes from the record at `offset` on, from 0 to 1. */
  partFrom?(offset: number): readonly [least: number, most: number];
}

/** What a segment counts for retention, which keeps the same messages with compression. */
export const plainSize = ({ bytes, savedBytes = 0 }: SegmentView): number => bytes + savedBytes;

/** One shard's segments. */
export interface RecordSource {
  /**
   * Returns the entries with records at or after `offset`, in order: about `bytesMax` bytes, at
   * least one entry. With a `group`, it returns only entries that have records of this group. The
   * group indexes find them. If the segments lack `offset`, `nextOffset` is `offset`. With a
   * `group` and `skipsDamage`, it leaves out the entries that are damaged on this replica. The read
   * of a group may stop at `end`. It also stops after a bounded search, even without an entry.
   */
  read(
    offset: number,
    bytesMax: number,
    group: GroupNumber | null,
    skipsDamage?: boolean,
    end?: number,
  ): Promise<EntriesFound>;
  /**
   * First offset whose entry has a time stamp at or above `timestamp` (milliseconds since 1970);
   * -1: there is none.
   */
  offsetAtTime(timestamp: number): Promise<number>;
  /** The data of the entry at `index`; null: the segments lack it. Rejects like {@link read}. */
  command(index: number): Promise<Uint8Array | null>;
  /**
   * The entries of all kinds from `index` on: about `bytesMax` bytes. None: the segments lack that
   * index. Rejects like {@link read}.
   */
  entries(index: number, bytesMax: number): Promise<readonly Entry[]>;
  /** From the oldest to the newest. */
  segments(): readonly SegmentView[];
  /**
   * Removes whole segments below `firstIndex`. It may be called again with the same index or a
   * lower one.
   */
  removeBefore(firstIndex: number): void;
  /**
   * Call it after an image replaced the state. The segments must hold the entries from `firstIndex`
   * on, with the records up to `endOffset`. What is missing counts as damaged.
   */
  expect(firstIndex: number, endOffset: number): void;
}
