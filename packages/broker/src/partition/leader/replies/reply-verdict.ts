/** Says why a stored message has no reply. It reads nothing, and wakes no group. */
import type { CallAnswer } from '@seriatim/protocol';
import { cancelledAnswer, type MessagePlace, noReply, unreplied } from '../../../contracts/replies.ts';
import { type GroupKey, NO_KEY } from '../../state/group-key.ts';
import { firstUnsettled } from '../../state/subscription-progress.ts';
import { NO_ROW } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { nextOf } from '../operator/group-explanation.ts';
import { blockageOf, stateOf } from '../operator/group-standing.ts';
import type { TracedOutcome } from './settlement-trace.ts';
import { mayHaveGoneBack, outcomeByActions } from './step-outcome.ts';

const STORED = 'The message will still be handled.';
const PASSED =
  "the message was skipped, discarded or sent to the dead-letter topic, or came before the subscription's start";
const OR_EXPIRED = ", or its reply has expired after the topic's idWindow";

/** The verdict on a settled message whose outcome only a search of the log can tell. */
export const UNSEARCHED: CallAnswer = noReply('unknown', 'the message is settled, and has no reply');

/** A message without a reply. `key` is NO_KEY if retention removed it and its group is gone. */
export interface Unanswered extends MessagePlace {
  readonly key: GroupKey;
}

/** Null: a reply can still come without an operator. Only committed progress counts. */
export function verdictOf(dispatcher: SubscriptionDispatcher, message: Unanswered): CallAnswer | null {
  const { applied, state } = dispatcher;
  const { key, offset } = message;
  const { generation, paused, ready } = dispatcher.settings();
  // A reset is under way, and may deliver the message again.
  if (!ready || generation !== applied.generation) return null;
  if (key !== NO_KEY && state.deleted.covers(message))
    return noReply('unknown', 'the message was deleted with its group, and so was any reply');
  const isSettled = offset < firstUnsettled(applied, key);
  if (isSettled && applied.cancels.lastWith(key, message.routeEpoch, message.sequence) > 0)
    return cancelledAnswer(mayHaveGoneBack(applied, message) ? 'unknown' : 'not-committed');
  if (offset < state.lowWatermark && !mayBeInHand(dispatcher, message))
    return noReply(
      'unknown',
      `retention has removed the message. It got no reply${orExpired(dispatcher, offset)}`,
    );
  if (isSettled) return settled(dispatcher, offset, outcomeByActions(applied, message));
  const blockage = blockageOf(applied, key) || (paused ? 'the subscription is paused' : '');
  return blockage === '' ? null : blocked(blockage);
}

/** The answer for a message that is settled and stored, and has no reply. */
export function settled(
  dispatcher: SubscriptionDispatcher,
  offset: number,
  outcome: TracedOutcome,
): CallAnswer {
  if (outcome === 'cancelled') return cancelledAnswer('not-committed');
  if (outcome === 'unknown') return UNSEARCHED;
  return noReply(
    outcome,
    outcome === 'committed' ? `it gave no reply${orExpired(dispatcher, offset)}` : PASSED,
  );
}

const orExpired = ({ state }: SubscriptionDispatcher, offset: number): string =>
  offset < state.replies.expiredBelow ? OR_EXPIRED : '';

/** Takes a text of {@link blockageOf}, which another partition may have sent. */
export function blocked(blockage: string): CallAnswer {
  const [state, ...reason] = withoutStack(blockage).split(': ');
  return { ...unreplied('GROUP_BLOCKED', `${state}. ${STORED}`), reason: reason.join(': ') };
}

const withoutStack = (reason: string): string => reason.split('\n', 1)[0] ?? '';

/** The answer when the time is over. It has the sentence of ExplainGroup. */
export function overdue(dispatcher: SubscriptionDispatcher, key: GroupKey, isStuck: boolean): CallAnswer {
  const { rows } = dispatcher.progress;
  const row = { ...NO_ROW, flags: rows.flagsOf(key), settled: Number.NEGATIVE_INFINITY };
  const next = isStuck
    ? 'The group gets no further message until the targets accept its unsent messages.'
    : nextOf(dispatcher, stateOf(dispatcher, key, row));
  const message = `no reply came in time. ${STORED} About its group: ${next}`;
  return { ...unreplied('DEADLINE', message), reason: withoutStack(rows.details.get(key)?.reason ?? '') };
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
