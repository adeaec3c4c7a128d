/**
 * Retention by age and size. The leader decides which records to remove. A command tells all
 * replicas, so that they agree on the low watermark. Age is ignored while the leader's clock can't
 * be trusted.
 */
import type { TopicSettings } from '@seriatim/protocol';
import type { KeptMessages } from '../../../contracts/repair.ts';
import { plainSize, type SegmentView } from '../../read/record-source.ts';

/** For a full disk, one check gives up about this many bytes that wait for an operator. */
const YIELD_BYTES_MAX = 64 * 1024 * 1024;
/** Fewer bytes do not help a full disk, so their messages stay. */
const YIELD_BYTES_MIN = 1024 * 1024;

/** A topic's retention limits. 0 means no limit. */
export type RetentionLimits = Pick<TopicSettings, 'retentionMs' | 'retentionBytes'>;

/** The new start of the log. */
export interface RetentionCut {
  /** Records below this offset can no longer be read. */
  readonly lowWatermark: number;
  /** Segments below this index can be removed. */
  readonly firstIndex: number;
}

/**
 * Returns the new start of the log.
 *
 * - By age, it removes records soon after they are too old. It removes a segment when all of its
 *   records are too old and nothing is written to it any more.
 * - By size, it removes whole segments that are not needed to keep `retentionBytes`. So the log may
 *   exceed this limit by less than a segment.
 *
 * `wallTime` is null if the clock is not trusted. Records from `neededFrom` on are kept. Records
 * from `waitingFrom` on are removed only by size.
 */
export function decideRetention(
  segments: readonly SegmentView[],
  limits: RetentionLimits,
  wallTime: number | null,
  neededFrom: number = Number.POSITIVE_INFINITY,
  waitingFrom: number = Number.POSITIVE_INFINITY,
): RetentionCut {
  const keptSince = keptSinceOf(limits, wallTime);
  let kept = 0;
  for (const segment of segments) kept += plainSize(segment);
  let cut: RetentionCut = { lowWatermark: 0, firstIndex: 0 };
  for (const segment of segments) {
    kept -= plainSize(segment);
    const tooMuch = limits.retentionBytes > 0 && kept >= limits.retentionBytes;
    const tooOld = segment.lastTimestamp < keptSince && segment.nextOffset <= waitingFrom;
    if (!segment.closed || !(tooMuch || tooOld) || segment.nextOffset > neededFrom) {
      const endOfOlder = Math.min(segment.endOfOlder(keptSince), neededFrom, waitingFrom);
      return { ...cut, lowWatermark: Math.max(cut.lowWatermark, endOfOlder) };
    }
    cut = { lowWatermark: segment.nextOffset, firstIndex: segment.lastIndex + 1 };
  }
  return cut;
}

/**
 * Returns the `waitingFrom` for a full disk: the end of the oldest segments that only waiting
 * messages keep. It gives up a few segments at a time, because these may free enough of the disk.
 */
export function yieldToDisk(
  segments: readonly SegmentView[],
  limits: RetentionLimits,
  wallTime: number | null,
  waitingFrom: number,
): number {
  const keptSince = keptSinceOf(limits, wallTime);
  let [end, bytes] = [waitingFrom, 0];
  for (const segment of segments) {
    if (segment.lastTimestamp >= keptSince || bytes >= YIELD_BYTES_MAX) break;
    // A segment before `waitingFrom` goes anyway. It counts, because it may free enough.
    bytes += segment.bytes;
    end = Math.max(end, segment.nextOffset);
  }
  return bytes >= YIELD_BYTES_MIN ? end : waitingFrom;
}

/** Says how near the limits are to a message at `waitingFrom` that waits for an operator. */
export function keptMessages(
  segments: readonly SegmentView[],
  limits: RetentionLimits,
  wallTime: number,
  waitingFrom: number,
): KeptMessages {
  const { lowWatermark } = decideRetention(segments, { ...limits, retentionBytes: 0 }, wallTime);
  let [start, newerBytes] = [0, 0];
  for (const segment of segments) {
    const { nextOffset } = segment;
    // Within a segment, all records are taken to have the same size.
    const part = start >= waitingFrom ? 1 : (nextOffset - waitingFrom) / (nextOffset - start);
    if (nextOffset > waitingFrom) newerBytes += plainSize(segment) * part;
    start = nextOffset;
  }
  return {
    overdue: Math.max(0, lowWatermark - waitingFrom),
    sizeRatio: limits.retentionBytes === 0 ? 0 : newerBytes / limits.retentionBytes,
  };
}

/** Records with an earlier time stamp are too old; -1: none is. */
function keptSinceOf({ retentionMs }: RetentionLimits, wallTime: number | null): number {
  return wallTime === null || retentionMs === 0 ? -1 : wallTime - retentionMs;
}
