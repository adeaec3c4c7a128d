/** What operators see and do when a group's head is a timer that has come ahead of its place. */

import { RefusalError } from '@seriatim/protocol';
import type { GroupAction } from '../../../contracts/subscription.ts';
import { ALL_NAMES, type FiredTimer, type Timer } from '../../../contracts/timers.ts';
import type { Head } from '../../read/log-reader.ts';
import { type GroupKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import { FLAG_TIMER_AHEAD, type Row } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';

/**
 * Null: the head is a stored message. Undefined: not known until {@link headAhead} has resolved.
 */
export function timerAhead(
  { timers }: SubscriptionDispatcher,
  key: GroupKey,
  { flags, settled }: Row,
): FiredTimer | null | undefined {
  return timers === null || (flags & FLAG_TIMER_AHEAD) === 0 ? null : timers.list.aheadOf(key, settled);
}

/** The sequence of the group's head. A timer that has come ahead has its own. */
export function headSequenceOf(dispatcher: SubscriptionDispatcher, key: GroupKey, row: Row): number {
  return timerAhead(dispatcher, key, row)?.fired.sequence ?? row.settled + 1;
}

/** The timer as a message. Rejects with NOT_READY if the group's timers are not known now. */
export async function headAhead(
  { timers }: SubscriptionDispatcher,
  key: GroupKey,
  { flags, settled }: Row,
): Promise<Head | null> {
  return timers === null || (flags & FLAG_TIMER_AHEAD) === 0 ? null : timers.list.headAhead(key, settled);
}

export const timersUnknown = (): RefusalError =>
  new RefusalError('NOT_READY', "the group's timers change now; try again");

/**
 * The timers that `timersInOrder` puts before a stored message. A waiting group gets no turn, so
 * they have not come ahead yet. Throws NOT_READY if the group's timers are not known now.
 */
export function timersBefore(
  dispatcher: SubscriptionDispatcher,
  key: GroupKey,
  { settled }: Row,
  head: Head | null,
): readonly Timer[] {
  const { timers } = dispatcher;
  if (head === null || key === UNGROUPED_KEY || timers === null) return [];
  if (dispatcher.settings().timersInOrder !== true) return [];
  const open = timers.list.open(key, settled);
  if (open === undefined) throw timersUnknown();
  const waits = timers.order.waitsForFiring(open, head.timestamp);
  const isHeadOrLater = ({ due, fired }: Timer): boolean =>
    due > head.timestamp || (fired === undefined ? !waits : fired.sequence === head.sequence);
  const end = open.findIndex(isHeadOrLater);
  return end < 0 ? open : open.slice(0, end);
}

/**
 * The names of the timers that an action clears or skips. FiredTimerCleaner ends the fired timers
 * of a discard, and PassedCancels finds those that producers have cancelled.
 */
export function timersEndedBy(
  dispatcher: SubscriptionDispatcher,
  key: GroupKey,
  action: GroupAction,
  before: Row,
): string[] {
  const { timers } = dispatcher;
  if (timers === null) return [];
  if (action.type === 'rewind' && action.clearsState) return [ALL_NAMES];
  if (action.type !== 'skip') return [];
  return timers.list.namesAt(key, headSequenceOf(dispatcher, key, before));
}
