/** Commands on the deletions that a partition has missed. */
import type { ShardId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import type { MetaTables } from '../meta-tables.ts';
import { DONE, type Done, type MissedDeletion, type Refused, refused } from '../model.ts';

const MISSED_DELETIONS_MAX = 10_000;

export function noteMissedDeletion(
  { missedDeletions }: MetaTables,
  { group, shards }: MissedDeletion,
  index: Index,
): Done | Refused {
  if (missedDeletions.size >= MISSED_DELETIONS_MAX) {
    const message = `${MISSED_DELETIONS_MAX} deletions wait for partitions that don't answer; bring those back`;
    return refused('OVERLOADED', message);
  }
  missedDeletions.set(index, { group, shards });
  return DONE;
}

/** The partition has none of the reasons of these deletions any more. */
export function settleMissedDeletions(
  { missedDeletions }: MetaTables,
  { ids, shard }: { readonly ids: readonly number[]; readonly shard: ShardId },
): Done {
  for (const id of ids) {
    const missed = missedDeletions.get(id);
    if (missed === undefined) continue;
    const shards = missed.shards.filter((one) => one !== shard);
    if (shards.length === 0) missedDeletions.delete(id);
    else missedDeletions.set(id, { ...missed, shards });
  }
  return DONE;
}
