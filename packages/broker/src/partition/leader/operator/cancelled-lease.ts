/** Makes a cancel reach the consumer that holds the group. */
import type { GroupKey } from '../../state/group-key.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';

/**
 * Ends the group's lease, because its messages up to `lastSequence` are cancelled. The returned
 * function is true once the holder can no longer start a message that it has buffered.
 */
export function endCancelledLease(
  { clock, groups, recovery, state, tokenEpoch }: SubscriptionDispatcher,
  key: GroupKey,
  lastSequence: number,
): () => boolean {
  const lease = groups.active.get(key)?.lease ?? null;
  if (lease === null) return () => true;
  const { counter: tokenCounter, group, holder } = lease;
  const token = { group: state.nameOf(key), routeEpoch: group.routeEpoch, tokenEpoch, tokenCounter };
  holder.event({ type: 'lease-lost', ...token, reason: 'CANCELLED', lastSequence });
  groups.leaveToIndex(group);
  // A consumer confirms recalls in the order of its events, so this one must follow the loss.
  let isObeyed = (): boolean => false;
  clock.soon(() => {
    if (!holder.left) isObeyed = (holder.phase === 'active' && holder.sink.recall?.(token)) || (() => true);
  });
  return () => (holder.left ? !recovery.awaits(holder.identity.session) : isObeyed());
}
