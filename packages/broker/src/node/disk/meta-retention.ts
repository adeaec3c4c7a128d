import { type Clock, META_SHARD } from '@seriatim/multiraft';
import type { SegmentReader } from '@seriatim/storage';
import { decideRetention } from '../../partition/leader/retention/retention.ts';
import type { NodeConfig } from '../config/config.ts';
import { segmentSource } from './segment-source.ts';

/** A log up to this many segments stays whole, so a damaged image can be rebuilt without a peer. */
const SEGMENTS_KEPT = 4;

/**
 * Removes old segments of the meta shard, until the returned function is called. Routes and audit
 * events would otherwise fill the disk. The store keeps all entries that its image does not cover.
 */
export function trimMetaLog(config: NodeConfig, clock: Clock, reader: SegmentReader): () => void {
  const source = segmentSource(reader, META_SHARD);
  const limits = { retentionMs: 0, retentionBytes: SEGMENTS_KEPT * config.storage.segmentBytes };
  const look = (): void => {
    const { firstIndex } = decideRetention(source.segments(), limits, null);
    if (firstIndex > 0) source.removeBefore(firstIndex);
    cancel = clock.after(config.retentionCheckMilliseconds, look);
  };
  let cancel = clock.after(config.retentionCheckMilliseconds, look);
  return () => cancel();
}
