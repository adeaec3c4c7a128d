/** Where a subscription begins in a partition, and what it misses there. */
import {
  SUBSCRIPTION_START_EARLIEST,
  SUBSCRIPTION_START_LATEST,
  SUBSCRIPTION_START_OFFSET,
} from '@seriatim/protocol';
import type { StartPosition } from '../../../contracts/subscription.ts';
import type { LogReader } from '../../read/log-reader.ts';

interface FoundStart {
  readonly floor: number;
  /** As `removed_messages` of PartitionReset. */
  readonly removed: number;
}

/** Rejects as LogReader.read. */
export async function findStart(start: StartPosition, log: LogReader): Promise<FoundStart> {
  const wanted = await wantedOffset(start, log);
  const { deleted, lowWatermark } = log.state;
  return {
    floor: Math.max(wanted, lowWatermark),
    removed: Math.max(0, lowWatermark - deleted.lastRemoved - wanted),
  };
}

/** Where the subscription would begin if retention had removed nothing. */
async function wantedOffset(start: StartPosition, log: LogReader): Promise<number> {
  const { nextOffset } = log.state;
  switch (start.kind) {
    case SUBSCRIPTION_START_EARLIEST:
      return 0;
    case SUBSCRIPTION_START_LATEST:
      return nextOffset;
    case SUBSCRIPTION_START_OFFSET:
      return Math.min(start.offset, nextOffset);
    default:
      return log.endOfOlder(start.time);
  }
}
