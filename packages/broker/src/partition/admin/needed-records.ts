/** Finds the records that retention must keep, because a subscription has not settled them. */
import type { Clock } from '@seriatim/multiraft';
import { isFuture } from '../../contracts/node-time.ts';
import type { SubscriptionDefinitions, SubscriptionId } from '../../contracts/subscription.ts';
import type { SubscriptionProgress } from '../state/subscription-progress.ts';
import { FLAG_BEHIND, FLAGS_BLOCKING } from '../state/subscription-rows.ts';
import type { SubscriptionsState } from '../state/subscription-state.ts';

/**
 * Returns the first offset that a subscription with `retainUnread` has not settled, as far as its
 * progress is replicated. Infinity: there is none. If this node does not know the definition of a
 * subscription yet, it assumes `retainUnread`. The subscription `except` does not count.
 */
export function neededFrom(
  definitions: SubscriptionDefinitions,
  state: SubscriptionsState,
  except = 0,
): number {
  let needed = Number.POSITIVE_INFINITY;
  for (const progress of state.all()) {
    const id = progress.id as SubscriptionId;
    const retains = definitions.subscriptionById(id)?.retainUnread ?? !definitions.wasDeleted(id);
    if (retains && id !== except) needed = Math.min(needed, firstUnsettled(progress));
  }
  return needed;
}

/** The floor, or where the group that is furthest behind goes on. */
function firstUnsettled({ floor, rows }: SubscriptionProgress): number {
  let first = floor;
  for (let row = 0; row < rows.count; row++) {
    if ((rows.flags(row) & FLAG_BEHIND) !== 0) first = Math.min(first, rows.next(row));
  }
  return first;
}

/**
 * True if waiting messages could continue at `since` or later. It replaces a stamp from the future
 * with the present, so that retention does not wait until that date.
 */
export function hasContinued(clock: Clock, noted: { continuedAt: number }, since: number): boolean {
  if (isFuture(clock, noted.continuedAt)) noted.continuedAt = clock.wallTime();
  return noted.continuedAt >= since;
}

/**
 * True if a group waits here for an operator, or may have done so until `since` or later. `group`
 * is -1 if the partition has forgotten it.
 */
export function hasWaited(
  clock: Clock,
  progress: SubscriptionProgress | undefined,
  group: number,
  since: number,
): boolean {
  if (progress === undefined) return false;
  const isBlocked = group >= 0 && (progress.rows.flagsOf(group + 1) & FLAGS_BLOCKING) !== 0;
  return isBlocked || hasContinued(clock, progress, since);
}
