/**
 * Retention by age and size. The leader decides which records to remove. A command tells all
 * replicas, so that they agree on the low watermark. Age is ignored while the leader's clock can't
 * be trusted.
 */
import type { TopicSettings } from '@seriatim/protocol';
import { plainSize, type SegmentView } from '../../read/record-source.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import type { SubscriptionProgress } from '../../state/subscription-progress.ts';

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
 * `wallTime` is null if the clock is not trusted. Records from `neededFrom` on are kept.
 */
export function decideRetention(
  segments: readonly SegmentView[],
  limits: RetentionLimits,
  wallTime: number | null,
  neededFrom: number = Number.POSITIVE_INFINITY,
): RetentionCut {
  const keptSince = keptSinceOf(limits, wallTime);
  let kept = 0;
  for (const segment of segments) kept += plainSize(segment);
  let cut: RetentionCut = { lowWatermark: 0, firstIndex: 0 };
  for (const segment of segments) {
    kept -= plainSize(segment);
    const tooMuch = limits.retentionBytes > 0 && kept >= limits.retentionBytes;
    const tooOld = segment.lastTimestamp < keptSince;
    if (!segment.closed || !(tooMuch || tooOld) || segment.nextOffset > neededFrom) {
      const endOfOlder = Math.min(segment.endOfOlder(keptSince), neededFrom);
      return { ...cut, lowWatermark: Math.max(cut.lowWatermark, endOfOlder) };
    }
    cut = { lowWatermark: segment.nextOffset, firstIndex: segment.lastIndex + 1 };
  }
  return cut;
}

/**
 * The bytes that a partition keeps; 0: no limit. Live states come on top, or their copies would
 * push out messages that have just arrived.
 */
export function sizeLimitOf(retentionBytes: number, { replies, sleep, steps }: PartitionState): number {
  return retentionBytes && retentionBytes + steps.stateBytes + replies.bytes + sleep.lasting.sums.copyBytes;
}

/**
 * The bytes that count for the size limit if a subscription needs the log from `offset` on. The
 * history that it began with does not count, or it could stop the producers of a full topic at once.
 */
export function heldBytes(
  segments: readonly SegmentView[],
  { historyEnd }: Pick<SubscriptionProgress, 'historyEnd'>,
  offset: number,
): number {
  return bytesFrom(segments, Math.max(offset, historyEnd));
}

/** About the bytes of the log from the record at `offset` on. */
export function bytesFrom(segments: readonly SegmentView[], offset: number): number {
  let [start, bytes] = [0, 0];
  for (const segment of segments) {
    const { firstOffset = start, nextOffset } = segment;
    if (start > offset) {
      bytes += plainSize(segment);
    } else if (nextOffset > offset) {
      // Within what the index knows, all records are taken to have the same size.
      const part = (nextOffset - offset) / (nextOffset - Math.min(offset, Math.max(start, firstOffset)));
      const [least, most] = segment.partFrom?.(offset) ?? [0, 1];
      bytes += plainSize(segment) * Math.min(most, Math.max(least, part));
    }
    start = nextOffset;
  }
  return bytes;
}

/** Records with an earlier time stamp are too old; -1: none is. */
function keptSinceOf({ retentionMs }: RetentionLimits, wallTime: number | null): number {
  return wallTime === null || retentionMs === 0 ? -1 : wallTime - retentionMs;
}
