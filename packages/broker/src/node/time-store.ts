import type { SavedTime, TimeStore } from './node-clock.ts';
import type { NodeStorage } from './open-storage.ts';

/** Keeps the node's time in its identity file. Earlier releases pass over that field. */
export function timeStore({ recovered, store }: NodeStorage): TimeStore {
  const newestStamp = recovered
    .flatMap(({ shard }) => store.segments.segments(shard))
    // A damaged segment has the highest number as its stamp.
    .filter(({ lastTimestamp }) => lastTimestamp < Number.MAX_SAFE_INTEGER)
    .reduce((newest, { lastTimestamp }) => Math.max(newest, lastTimestamp), 0);
  return {
    saved: (store.identity.current.time as SavedTime | undefined) ?? null,
    newestStamp: newestStamp > 0 ? newestStamp : null,
    save: (time) => store.identity.update({ time }),
  };
}
