/** What operators see and do when a group's head is a timer that has come ahead of its place. */
import { ALL_NAMES, type FiredTimer, removalOf, type WantedChange } from '../../../contracts/timers.ts';
import type { GroupAction } from '../../../contracts/subscription.ts';
import type { Head } from '../../read/log-reader.ts';
import type { GroupKey } from '../../state/group-key.ts';
import { FLAG_TIMER_AHEAD, type Row } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';

/** Null: the head is a stored message. Undefined: not known until {@link headAhead} has resolved. */
export function timerAhead(
  { timers }: SubscriptionDispatcher,
  key: GroupKey,
  { flags, settled }: Row,
): FiredTimer | null | undefined {
  return timers === null || (flags & FLAG_TIMER_AHEAD) === 0 ? null : timers.order.aheadOf(key, settled);
}

/** The timer as a message. Rejects with NOT_READY if the group's timers are not known now. */
export async function headAhead(
  { timers }: SubscriptionDispatcher,
  key: GroupKey,
  { flags, settled }: Row,
): Promise<Head | null> {
  return timers === null || (flags & FLAG_TIMER_AHEAD) === 0 ? null : timers.order.headAhead(key, settled);
}

/** The changes of timers that belong to an action's command. */
export function timerChangesOf(
  dispatcher: SubscriptionDispatcher,
  key: GroupKey,
  action: GroupAction,
  before: Row,
): WantedChange[] {
  const order = dispatcher.timers?.order;
  if (order === undefined || !order.isKept) return [];
  const origin = order.originOf(0, 0);
  if (action.type === 'rewind' && action.clearsState) return [removalOf(ALL_NAMES, origin)];
  const timer = action.type === 'skip' ? timerAhead(dispatcher, key, before) : null;
  return timer ? [removalOf(timer.name, origin)] : [];
}
