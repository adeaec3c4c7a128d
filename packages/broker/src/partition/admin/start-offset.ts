import {
  SUBSCRIPTION_START_EARLIEST,
  SUBSCRIPTION_START_LATEST,
  SUBSCRIPTION_START_OFFSET,
} from '@seriatim/protocol';
import type { StartPosition } from '../../contracts/subscription.ts';
import type { LogReader } from '../read/log-reader.ts';

/**
 * Where a subscription begins: a start position as an offset of this partition. Rejects as
 * LogReader.read.
 */
export async function startOffset(start: StartPosition, log: LogReader): Promise<number> {
  const { lowWatermark, nextOffset } = log.state;
  switch (start.kind) {
    case SUBSCRIPTION_START_EARLIEST:
      return lowWatermark;
    case SUBSCRIPTION_START_LATEST:
      return nextOffset;
    case SUBSCRIPTION_START_OFFSET:
      return Math.min(Math.max(start.offset, lowWatermark), nextOffset);
    default:
      return log.offsetAtTime(start.time);
  }
}
