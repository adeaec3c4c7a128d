import type { GroupAction } from '../../../contracts/subscription.ts';
import { type GroupKey, groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';

/**
 * True if an action without a head might repeat an earlier one, and would then cost the group a
 * second message. `isBusy`: another action on the group is under way, and not in the list yet.
 */
export function mayBeRepeat(
  { applied, state }: SubscriptionDispatcher,
  key: GroupKey,
  action: GroupAction,
  isBusy: boolean,
): boolean {
  if (action.type !== 'skip' && action.type !== 'replace' && action.type !== 'discard') return false;
  if (action.headSequence !== 0 || key === UNGROUPED_KEY) return false;
  // The actions of an earlier stay are in the list of its partition.
  if (isBusy || state.records.stays(groupOfKey(key)).length > 0) return true;
  const name = state.nameOf(key);
  return applied.actions.some(
    (kept) => kept.action === `resolve-${action.type}` && (kept.ended ?? state.nameOf(kept.key)) === name,
  );
}
