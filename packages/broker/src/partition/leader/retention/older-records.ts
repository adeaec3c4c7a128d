import { RefusalError } from '@seriatim/protocol';
import type { RecordSource, SegmentView } from '../../read/record-source.ts';

/** Searches in one retention period while the seek points are in memory. Each reads the disk. */
const SEARCHES_PER_RETENTION = 100;

type Source = Pick<RecordSource, 'offsetAtTime' | 'segments'>;

/**
 * Finds where the records end that are older than a time. The index of a segment knows this only to
 * some kilobytes, and a partition with few messages can need weeks to fill them.
 */
export class OlderRecords {
  readonly #source: Source;
  /** All records below `offset` count as older than `time`, in milliseconds since 1970. */
  #found = { time: Number.NEGATIVE_INFINITY, offset: -1 };
  #searchedFor = Number.NEGATIVE_INFINITY;

  constructor(source: Source) {
    this.#source = source;
  }

  /** True if a search could add enough to what the indexes and the last search say. */
  needsSearch(time: number, retentionMs: number): boolean {
    if (retentionMs === 0) return false;
    const isRecent = Math.abs(time - this.#searchedFor) < retentionMs / SEARCHES_PER_RETENTION;
    const segment = this.#source.segments().find(({ lastTimestamp }) => lastTimestamp >= time);
    return segment !== undefined && (!isRecent || segment.lacksSeekPoints?.(time) === true);
  }

  /** Rejects if the records can't be read. Even then, it counts as a recent search. */
  async search(time: number): Promise<void> {
    this.#searchedFor = time;
    this.#found = { time, offset: await this.#source.offsetAtTime(time) };
  }

  /**
   * Returns a copy for a preview, with a search of its own. After a temporary refusal, 'lower'
   * keeps what is known, and 'upper' counts the whole segment. Retention must never use the copy.
   */
  async forPreview(time: number, retentionMs: number, bound: 'lower' | 'upper'): Promise<OlderRecords> {
    const copy = new OlderRecords(this.#source);
    copy.#found = this.#found;
    try {
      if (copy.needsSearch(time, retentionMs)) await copy.search(time);
    } catch (error) {
      if (!(error instanceof RefusalError)) throw error;
      if (bound === 'lower') return copy;
      // Retention stops at the same damage, so it knows no more than the copy.
      if (error.code === 'RECORDS_DAMAGED') return copy;
      // A later search may succeed, and a count that is too low would skip a confirmation.
      // So count the whole segment.
      const unsearched = this.#source.segments().find(({ lastTimestamp }) => lastTimestamp >= time);
      copy.#found = { time, offset: unsearched?.nextOffset ?? -1 };
    }
    return copy;
  }

  /** The partition's segments, with what the last search has found. */
  segments(): readonly SegmentView[] {
    const found = this.#found;
    return this.#source.segments().map((segment) => ({
      ...segment,
      endOfOlder: (time) =>
        Math.max(
          segment.endOfOlder(time),
          time < found.time ? -1 : Math.min(found.offset, segment.nextOffset),
        ),
    }));
  }
}
