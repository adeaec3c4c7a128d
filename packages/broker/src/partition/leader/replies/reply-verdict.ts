/** Says why a stored message has no reply. It reads nothing, and wakes no group. */
import type { CallAnswer } from '@seriatim/protocol';
import { unreplied } from '../../../contracts/replies.ts';
import { type GroupKey, NO_KEY } from '../../state/group-key.ts';
import { firstUnsettled } from '../../state/subscription-progress.ts';
import { NO_ROW } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { nextOf } from '../operator/group-explanation.ts';
import { blockageOf, stateOf } from '../operator/group-standing.ts';

const STORED = 'The message will still be handled.';
const OR_EXPIRED = ", or its reply has expired after the topic's idWindow";

/** A message without a reply. `key` is NO_KEY if retention removed it and its group is gone. */
export interface Unanswered {
  readonly key: GroupKey;
  readonly offset: number;
}

/** Null: a reply can still come without an operator. Only committed progress counts. */
export function verdictOf(dispatcher: SubscriptionDispatcher, message: Unanswered): CallAnswer | null {
  const { applied, state } = dispatcher;
  const { key, offset } = message;
  const { generation, paused, ready } = dispatcher.settings();
  // A reset is under way, and may deliver the message again.
  if (!ready || generation !== applied.generation) return null;
  const orExpired = offset < state.replies.expiredBelow ? OR_EXPIRED : '';
  if (key !== NO_KEY && state.deleted.covers(message))
    return unreplied('NO_REPLY', 'the message was deleted with its group, and so was any reply');
  if (offset < state.lowWatermark && !mayBeInHand(dispatcher, message))
    return unreplied('NO_REPLY', `retention has removed the message. It got no reply${orExpired}`);
  if (offset < firstUnsettled(applied, key)) {
    const how = 'its step gave none, or it was skipped, discarded or sent to the dead-letter topic';
    return unreplied('NO_REPLY', `the message is settled, and has no reply: ${how}${orExpired}`);
  }
  const blockage = blockageOf(applied, key) || (paused ? 'the subscription is paused' : '');
  return blockage === '' ? null : blocked(blockage);
}

export const blocked = (blockage: string): CallAnswer =>
  unreplied('GROUP_BLOCKED', `${withoutStack(blockage)}. ${STORED}`);

/** Servers pass these sentences on to their own users, who must not see a worker's stack. */
const withoutStack = (reason: string): string => reason.split('\n', 1)[0] ?? '';

/** The answer when the time is over. It has the sentence of ExplainGroup. */
export function overdue(dispatcher: SubscriptionDispatcher, key: GroupKey, isStuck: boolean): CallAnswer {
  const { rows } = dispatcher.progress;
  const row = { ...NO_ROW, flags: rows.flagsOf(key), settled: Number.NEGATIVE_INFINITY };
  const next = isStuck
    ? 'The group gets no further message until the targets accept its unsent messages.'
    : nextOf(dispatcher, stateOf(dispatcher, key, row));
  const reason = rows.details.get(key)?.reason ?? '';
  const why = reason === '' ? '' : ` Last reason: ${withoutStack(reason)}`;
  return unreplied('DEADLINE', `no reply came in time. ${STORED} About its group: ${next}${why}`);
}

/** True if a consumer may have got the message before retention removed it. */
function mayBeInHand(dispatcher: SubscriptionDispatcher, { key, offset }: Unanswered): boolean {
  const { applied, groups, progress, recovery, window } = dispatcher;
  if (offset < firstUnsettled(applied, key)) return false;
  const isHeld = (groups.active.get(key)?.lease ?? null) !== null || recovery.waitsUntil(key) > 0;
  const row = progress.rows.find(key);
  const isAcknowledged = row < 0 ? window.floor > offset : progress.rows.next(row) > offset;
  return isHeld || isAcknowledged;
}
