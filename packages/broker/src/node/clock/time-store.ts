import { META_SHARD } from '@seriatim/multiraft';
import type { NodeStorage } from '../disk/open-storage.ts';
import type { SavedTime, TimeStore } from './node-clock.ts';

/** Keeps the node's time in its identity file. */
export function timeStore({ recovered, store }: NodeStorage): TimeStore {
  const { time } = store.identity.current;
  const partitions = recovered.filter(({ shard }) => shard !== META_SHARD);
  // If the time was lost, so were its gaps. The stamps then say nothing about the age.
  const newestStamp = (time === null ? [] : partitions)
    .flatMap(({ shard }) => store.segments.segments(shard))
    // A damaged segment has the highest number as its stamp.
    .filter(({ lastTimestamp }) => lastTimestamp < Number.MAX_SAFE_INTEGER)
    .reduce((newest, { lastTimestamp }) => Math.max(newest, lastTimestamp), 0);
  return {
    saved: (time as SavedTime | undefined) ?? null,
    newestStamp: partitions.length > 0 ? newestStamp : null,
    save: (saved) => store.identity.update({ time: saved }),
  };
}
