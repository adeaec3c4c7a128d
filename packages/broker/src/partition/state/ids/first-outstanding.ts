import type { DeletedRecords } from '../deleted-records.ts';
import { type GroupNumber, keyOfGroup } from '../group-key.ts';
import { firstUnsettled, type SubscriptionProgress } from '../subscription-progress.ts';

/**
 * The group's messages from this offset on may still get a step. A deleted message gets none,
 * although it stays unsettled until the subscription's scan has passed it.
 */
export function firstOutstanding(
  { deleted }: { readonly deleted: DeletedRecords },
  progress: SubscriptionProgress,
  group: GroupNumber,
): number {
  const key = keyOfGroup(group);
  return Math.max(firstUnsettled(progress, key), deleted.endOf(key));
}
