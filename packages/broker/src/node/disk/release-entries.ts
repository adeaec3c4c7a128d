import type { RecoveredShard } from '@seriatim/multiraft';
import type { Entry } from '@seriatim/raft';

/**
 * Frees the entries that the start has found for a replica, once it is open or removed. It empties
 * the list in place, because the store, the replica's spec and the wiring all keep that list for as
 * long as the node runs. The Raft core and the stored shard have their own copies.
 */
export function releaseEntries(found: RecoveredShard | null | undefined): void {
  if (found) (found.entries as Entry[]).length = 0;
}
